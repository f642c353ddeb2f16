package sfo.protocol.control;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.List;
import java.util.Map;
import sfo.protocol.model.Share;

/** Shares found in another server's configuration, and the result of importing them into a group. */
public final class Import {
    private Import() {}

    /** An entry of a configuration file: either a share, or something that is skipped. */
    public sealed interface Item {}

    /**
     * A share as the other server defines it.
     *
     * @param name the SMB share name or NFS pseudo path; empty if the configuration has none
     * @param path the absolute path on the original host
     * @param options with the keys of {@link Share#options}
     * @param lost the unsupported settings, as they were written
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
            implements Item {}

    /** @param why the cause, with a command to type if there is one */
    public record Skipped(String file, String what, String why) implements Item {
        /** Returns false if the entry concerns a whole file or its global settings. */
        @JsonIgnore
        public boolean isShare() {
            return !what.equals(file) && !what.startsWith("[global]");
        }
    }

    /** @param path the share's directory on the original host */
    public record Taken(
            String file,
            String path,
            Requests.NewShare share,
            List<String> lost,
            @JsonSetter(nulls = Nulls.AS_EMPTY) List<String> warnings) {}

    /**
     * The planned or actual result of {@code sfo share import}.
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

        /** The number of shares that are imported. */
        @JsonProperty(access = JsonProperty.Access.READ_ONLY)
        public int imported() {
            return shares.size();
        }
    }
}
