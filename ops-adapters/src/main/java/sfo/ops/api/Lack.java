package sfo.ops.api;

import java.util.List;
import sfo.protocol.control.Views.PluginView;
import sfo.protocol.model.Missing;

/**
 * A missing prerequisite. {@code what} names it as a noun, and {@code mend} says how to get it.
 *
 * @param packages the Debian packages that provide it; empty if {@code mend} does more than install them
 * @param alternative a remark on those packages; may be empty
 */
public record Lack(String what, String mend, List<String> packages, String alternative) {
    public Lack(String what, String mend) {
        this(what, mend, List.of(), "");
    }

    /** @param packages separated by spaces */
    public static Lack install(String what, String packages) {
        return new Lack(what, "apt-get install " + packages, List.of(packages.split(" ")), "");
    }

    public Lack or(String other) {
        String remark = " (or " + other + ")";
        return new Lack(what, mend + remark, packages, remark);
    }

    public String sentence() {
        return what + ": " + mend;
    }

    public Missing missing() {
        String source = alternative.isEmpty() ? "" : " from " + String.join(" ", packages) + alternative;
        return new Missing(packages.isEmpty() ? sentence() : what + source, packages);
    }

    public static PluginView plugin(String name, String family, List<Lack> lacks) {
        return new PluginView(
                name,
                family,
                "",
                lacks.isEmpty(),
                lacks.stream().map(Lack::sentence).toList(),
                lacks.stream().map(Lack::missing).toList());
    }
}
