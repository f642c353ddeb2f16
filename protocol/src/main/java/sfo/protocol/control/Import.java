package sfo.protocol.control;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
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
    public record Skipped(String file, String what, String why) implements Item {
        /** False for a remark on a whole file or on its global settings. */
        @JsonIgnore
        public boolean isShare() {
            return !what.equals(file) && !what.startsWith("[global]");
        }
    }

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

    /**
     * What {@code sfo share import} would do, or did.
     *
     * @param found the number of shares in the files, including those that are refused
     * @param missingDirectories the directories that do not exist before the import, each as {@code VOLUME:DIRECTORY}
     */
    public record View(
            String group,
            List<Taken> shares,
            List<Skipped> skipped,
            int found,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<String> missingDirectories) {
        /** A view without missing directories. */
        public View(String group, List<Taken> shares, List<Skipped> skipped) {
            this(
                    group,
                    shares,
                    skipped,
                    shares.size()
                            + (int) skipped.stream().filter(Skipped::isShare).count(),
                    List.of());
        }

        /** The number of shares that are imported. */
        @JsonProperty(access = JsonProperty.Access.READ_ONLY)
        public int imported() {
            return shares.size();
        }
    }
}
