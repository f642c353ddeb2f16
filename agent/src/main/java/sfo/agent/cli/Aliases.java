package sfo.agent.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Rewrites Nexenta Management Console (NMC) syntax, former command names and {@code --version} to the equivalent
 * subcommand. Has no side effects.
 */
final class Aliases {
    /**
     * A rewrite rule. {@code NAME} matches one argument other than an option, and trailing arguments are kept. The
     * first matching rule wins.
     */
    private record Form(List<String> pattern, List<String> verb) {
        static Form of(String pattern, String verb) {
            return new Form(List.of(pattern.split(" ")), List.of(verb.split(" ")));
        }
    }

    /** The former name of each renamed command. */
    private static final Map<String, String> FORMER_NAMES = Map.of("volume", "cdp", "job", "auto");

    private static final List<Form> FORMS = new ArrayList<>(List.of(
            Form.of("--version", "version"),
            Form.of("-V", "version"),
            Form.of("create group simple-failover", "group create"),
            Form.of("setup group simple-failover NAME undo-failover", "undo NAME"),
            Form.of("setup group simple-failover NAME failover", "failover NAME"),
            Form.of("setup group simple-failover NAME destroy", "group destroy NAME"),
            Form.of("setup group simple-failover NAME property", "group set NAME"),
            Form.of("setup group simple-failover NAME add-appliance", "group add NAME"),
            Form.of("setup group simple-failover NAME remove-appliance", "group remove NAME"),
            Form.of("setup group simple-failover NAME show", "group show NAME"),
            Form.of("setup group simple-failover undo-failover", "undo"),
            Form.of("setup group simple-failover failover", "failover"),
            Form.of("setup group simple-failover destroy", "group destroy"),
            Form.of("setup group simple-failover property", "group set"),
            Form.of("switch group simple-failover", "switch group"),
            Form.of("show group simple-failover NAME", "group show NAME"),
            Form.of("show group simple-failover", "status"),
            Form.of("show group", "status"),
            Form.of("create auto-cdp", "volume create"),
            Form.of("setup auto-cdp NAME enable", "volume enable NAME"),
            Form.of("setup auto-cdp NAME disable", "volume disable NAME"),
            Form.of("setup auto-cdp NAME destroy", "volume destroy NAME"),
            Form.of("setup auto-cdp NAME property", "volume show NAME"),
            Form.of("show auto-cdp", "volume show"),
            Form.of("setup plugin install", "plugin install"),
            Form.of("setup plugin uninstall", "plugin remove"),
            Form.of("setup plugin remove", "plugin remove"),
            Form.of("show plugin installed", "plugin list"),
            Form.of("show plugin", "plugin list"),
            Form.of("show appliance checkpoint", "checkpoint show")));

    static {
        FORMER_NAMES.forEach((name, former) -> FORMS.add(Form.of(former, name)));
        for (String kind : List.of("snap", "scrub", "sync", "tier")) {
            FORMS.add(Form.of("create auto-" + kind, "job create --" + kind));
            for (String verb : List.of("run", "enable", "disable", "destroy")) {
                FORMS.add(Form.of("setup auto-" + kind + " NAME " + verb, "job " + verb + " NAME"));
            }
            FORMS.add(Form.of("show auto-" + kind + " NAME", "job show NAME"));
            FORMS.add(Form.of("show auto-" + kind, "job list --" + kind));
        }
    }

    private Aliases() {}

    /** Returns the arguments unchanged if no form matches. */
    static List<String> rewrite(List<String> words) {
        for (Form form : FORMS) {
            if (matches(form.pattern(), words)) {
                List<String> rewritten = new ArrayList<>();
                for (String word : form.verb()) {
                    rewritten.add(word.equals("NAME") ? words.get(form.pattern().indexOf("NAME")) : word);
                }
                rewritten.addAll(words.subList(form.pattern().size(), words.size()));
                return rewritten;
            }
        }
        return words;
    }

    /** The arguments to send to another agent. Release 0.4.0 accepts only the former names from its peers. */
    static List<String> forPeer(List<String> words) {
        List<String> sent = new ArrayList<>(words);
        sent.set(0, FORMER_NAMES.getOrDefault(words.getFirst(), words.getFirst()));
        return sent;
    }

    private static boolean matches(List<String> pattern, List<String> words) {
        if (words.size() < pattern.size()) {
            return false;
        }
        for (int i = 0; i < pattern.size(); i++) {
            String word = words.get(i);
            if (pattern.get(i).equals("NAME")
                    ? word.startsWith("-")
                    : !pattern.get(i).equals(word)) {
                return false;
            }
        }
        return true;
    }
}
