package sfo.ops.share.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Sandbox.call;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.control.Import;

/** The result of importing configuration files that a test wrote. */
record Imported(List<Import.Item> items) {
    /** Writes the texts as 1.conf, 2.conf and so on, and imports them together. A tilde stands for a line break. */
    static Imported of(Path directory, String... texts) throws IOException, HostException {
        List<Path> files = new ArrayList<>();
        for (String text : texts) {
            files.add(Files.writeString(directory.resolve((files.size() + 1) + ".conf"), text.replace('~', '\n')));
        }
        return new Imported(ShareImporter.read(files, new Exec(), call()));
    }

    List<Import.Found> shares() {
        return items.stream()
                .filter(Import.Found.class::isInstance)
                .map(Import.Found.class::cast)
                .toList();
    }

    Import.Found share() {
        assertThat(shares()).as("%s", items).hasSize(1);
        return shares().get(0);
    }

    /** The reason why the only share was refused. */
    String refusal() {
        assertThat(shares()).isEmpty();
        return ((Import.Skipped) items.get(0)).why();
    }
}
