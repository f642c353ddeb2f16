package sfo.agent.cli.share;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.DryRun;
import sfo.agent.cli.command.OnGroup;
import sfo.agent.cli.render.Render;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.OpenFile;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.ShellWord;

/** {@code sfo share close}. */
@Command(
        name = "close",
        description = {
            "Close a file that SMB clients have open or locked.",
            "These clients are disconnected, so they also lose their other open files, with any unsaved changes. They reconnect by themselves."
        },
        footer = {"", "Example: sfo share close g1 tank/sales/offer.docx"})
final class CloseFile extends OnGroup {
    @Parameters(index = "1", paramLabel = "FILE", description = "The file, as sfo clients GROUP --files shows it.")
    String path = "";

    @Mixin
    DryRun dryRun = new DryRun();

    @Override
    protected Answer run() {
        Answer listed = await(operations().shares().openFiles(known(group).name()));
        if (listed.exit() != ExitCode.DONE) {
            return listed;
        }
        List<OpenFile> open = Render.all(OpenFile.class, listed.body().orElseThrow());
        List<OpenFile> holders =
                open.stream().filter(file -> file.path().equals(path)).toList();
        if (holders.isEmpty()) {
            if (!operations().shares().exists(group, path)) {
                throw Invalid.notFound(
                        "file",
                        path,
                        "VOLUME/PATH of an existing file; for the open files, run: sfo clients " + group + " --files");
            }
            return Answer.done("no SMB client has " + ShellWord.of(path)
                    + " open; for the open files, run: sfo clients " + group + " --files");
        }
        Set<String> addresses = holders.stream().map(OpenFile::address).collect(Collectors.toSet());
        long others =
                open.stream().filter(file -> addresses.contains(file.address())).count() - holders.size();
        String plan = "Disconnect "
                + holders.stream().map(CloseFile::client).distinct().collect(Collectors.joining(", "))
                + ". Unsaved changes are lost"
                + (others == 0
                        ? "."
                        : ", also in up to " + others + (others == 1 ? " other open file." : " other open files."));
        if (dryRun.on) {
            return DryRun.of(this, group, plan);
        }
        return ifConfirmed(
                plan + " Continue?", () -> await(operations().shares().closeFile(group, path, operator())));
    }

    private static String client(OpenFile file) {
        return (file.user().isEmpty() ? "a client" : file.user())
                + (file.address().isEmpty() ? "" : " at " + file.address());
    }
}
