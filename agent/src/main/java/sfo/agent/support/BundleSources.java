package sfo.agent.support;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import sfo.config.load.Settings;
import sfo.ops.exec.Exec;
import sfo.protocol.peer.RemoteCommand;

/**
 * Where the contents of a support bundle come from.
 *
 * @param agent runs a read-only {@code sfo} command, and may block; empty if no agent answers
 * @param settings empty if the settings file is unreadable or invalid
 * @param run the agent's run directory, if known
 * @param journal runs {@code journalctl}; empty on a host without systemd
 * @param agentLog the file to which the agent's standard error is redirected, if any
 * @param missing what is already known to be unavailable
 */
public record BundleSources(
        Optional<Function<List<String>, RemoteCommand.Output>> agent,
        Optional<Settings> settings,
        Optional<Path> run,
        Optional<Exec> journal,
        Optional<Path> agentLog,
        List<SupportBundle.Missing> missing) {}
