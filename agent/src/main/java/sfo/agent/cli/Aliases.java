package sfo.agent.cli;

import java.util.ArrayList;
import java.util.List;

/**
 * Rewrites Nexenta Management Console (NMC) syntax and {@code --version} to the equivalent subcommand. Has no side
 * effects.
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
            Form.of("create auto-cdp", "cdp create"),
            Form.of("setup auto-cdp NAME enable", "cdp enable NAME"),
            Form.of("setup auto-cdp NAME disable", "cdp disable NAME"),
            Form.of("setup auto-cdp NAME destroy", "cdp destroy NAME"),
            Form.of("setup auto-cdp NAME property", "cdp show NAME"),
            Form.of("show auto-cdp", "cdp show"),
            Form.of("setup plugin install", "plugin install"),
            Form.of("setup plugin uninstall", "plugin remove"),
            Form.of("setup plugin remove", "plugin remove"),
            Form.of("show plugin installed", "plugin list"),
            Form.of("show plugin", "plugin list"),
            Form.of("show appliance checkpoint", "checkpoint show")));

    static {
        for (String kind : List.of("snap", "scrub", "sync", "tier")) {
            FORMS.add(Form.of("create auto-" + kind, "auto create --" + kind));
            for (String verb : List.of("run", "enable", "disable", "destroy")) {
                FORMS.add(Form.of("setup auto-" + kind + " NAME " + verb, "auto " + verb + " NAME"));
            }
            FORMS.add(Form.of("show auto-" + kind + " NAME", "auto show NAME"));
            FORMS.add(Form.of("show auto-" + kind, "auto list --" + kind));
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
