package sfo.ops.share.importer;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The settings that apply to one Samba share, by the names that testparm prints.
 *
 * @param defaults Samba's built-in values
 * @param global every value of [global], built-in ones included
 * @param own the share's values that differ from [global]
 */
record SmbSettings(Map<String, String> defaults, Map<String, String> global, Map<String, String> own) {
    /** The effective value; empty if there is none. */
    String get(String key) {
        return own.getOrDefault(key, serverWide(key));
    }

    String serverWide(String key) {
        return global.getOrDefault(key, "");
    }

    boolean isYes(String key) {
        return get(key).matches("(?i)yes|true|on|1");
    }

    boolean isChanged(String key) {
        return !get(key).equals(defaults.getOrDefault(key, ""));
    }

    static List<String> words(String list) {
        return Stream.of(list.split("[\\s,;]+")).filter(word -> !word.isEmpty()).toList();
    }
}
