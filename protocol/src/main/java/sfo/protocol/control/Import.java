package sfo.protocol.control;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import java.util.Map;
import sfo.protocol.model.Share;

/** Shares in the settings of other servers, and what becomes of them in a group. */
public final class Import {
    private Import() {}

    /** What a settings file has: each is shown to the operator as the one or the other. */
    public sealed interface Item {}

    /**
     * A share as it was served.
     *
     * @param name of the SMB share, or the NFS pseudo path; empty where the settings name none
     * @param path absolute, on the host that served it
     * @param options in the words of {@link Share#options}
     * @param lost settings that a group's server does not take, as they were written
     * @param warnings how access to the imported share differs from access to the original
     */
    public record Found(
            String file,
            Share.Protocol protocol,
            String name,
            String path,
            boolean readOnly,
            boolean guest,
            List<String> clients,
            Map<String, String> options,
            List<String> lost,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<String> warnings)
            implements Item {
        /** A share without warnings. */
        public Found(
                String file,
                Share.Protocol protocol,
                String name,
                String path,
                boolean readOnly,
                boolean guest,
                List<String> clients,
                Map<String, String> options,
                List<String> lost) {
            this(file, protocol, name, path, readOnly, guest, clients, options, lost, List.of());
        }
    }

    /** @param why with what to type, where that helps */
    public record Skipped(String file, String what, String why) implements Item {}

    /** @param path where it was, on the host that served it */
    public record Taken(
            String file,
            String path,
            Requests.NewShare share,
            List<String> lost,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<String> warnings) {
        /** A share without warnings. */
        public Taken(String file, String path, Requests.NewShare share, List<String> lost) {
            this(file, path, share, lost, List.of());
        }
    }

    /** What {@code sfo share import} would do, or did. */
    public record View(String group, List<Taken> shares, List<Skipped> skipped) {}
}
