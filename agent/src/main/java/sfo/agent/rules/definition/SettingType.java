package sfo.agent.rules.definition;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import sfo.protocol.model.Invalid;

/** The values that a {@link GroupSetting} accepts. */
public sealed interface SettingType {
    /** The placeholder in the help. */
    String label();

    /** Returns the canonical spelling of {@code text}, or throws {@link Invalid}. */
    String parse(String option, String text, Instant now);

    /** Translates the spellings that only a group file allows. */
    default String fromFile(String text) {
        return text;
    }

    /** Converts the value to the string, number or boolean that is written in a group file. */
    default Object toFile(String value) {
        return value;
    }

    record Choice(List<String> words) implements SettingType {
        static final Choice ON_OFF = new Choice(List.of("on", "off"));

        @Override
        public String label() {
            return String.join("|", words);
        }

        @Override
        public String parse(String option, String text, Instant now) {
            if (!words.contains(text)) {
                throw new Invalid(option, text, String.join(" or ", words));
            }
            return text;
        }

        @Override
        public String fromFile(String text) {
            String word = text.toLowerCase(Locale.ROOT);
            return switch (word) {
                case "true", "yes" -> "on";
                case "false", "no" -> "off";
                default -> word;
            };
        }

        @Override
        public Object toFile(String value) {
            return equals(ON_OFF) ? value.equals("on") : value;
        }
    }

    record Seconds(int min, int max) implements SettingType {
        @Override
        public String label() {
            return "SECONDS";
        }

        @Override
        public String parse(String option, String text, Instant now) {
            long seconds = text.matches("[0-9]{1,10}") ? Long.parseLong(text) : -1;
            if (seconds < min || seconds > max) {
                throw new Invalid(option, text, "a number of seconds from " + min + " to " + max);
            }
            return String.valueOf(seconds);
        }

        @Override
        public Object toFile(String value) {
            return Integer.valueOf(value);
        }
    }

    /** Names that are valid in both DNS and NetBIOS. */
    record HostNames() implements SettingType {
        private static final int MOST = 8;

        static String text(List<String> names) {
            return names.isEmpty() ? "off" : String.join(",", names);
        }

        static List<String> list(String value) {
            return value.equals("off") ? List.of() : List.of(value.split(",", -1));
        }

        @Override
        public String label() {
            return "NAME[,ALIAS...]|off";
        }

        @Override
        public String parse(String option, String text, Instant now) {
            List<String> names = list(text.toLowerCase(Locale.ROOT)).stream()
                    .map(String::strip)
                    .distinct()
                    .toList();
            if (names.size() > MOST
                    || !names.stream()
                            .allMatch(name -> name.matches("(?!\\d+$|off$)[a-z\\d]([a-z\\d-]{0,13}[a-z\\d])?"))) {
                throw new Invalid(
                        option,
                        text,
                        "off, or up to " + MOST
                                + " names of at most 15 letters, digits and inner hyphens, without a domain, such as files,oldserver");
            }
            return text(names);
        }
    }

    record Schedule() implements SettingType {
        @Override
        public String label() {
            return "CRON|off";
        }

        @Override
        public String parse(String option, String text, Instant now) {
            if (!text.equals("off") && Timetable.next(text, "UTC", now).isEmpty()) {
                throw new Invalid(option, text, "a schedule with a date that exists");
            }
            return text;
        }
    }
}
