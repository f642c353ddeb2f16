package sfo.protocol.model;

/** Quotes a name or path for a command that a message suggests. */
public final class ShellWord {
    private ShellWord() {}

    public static String of(String text) {
        return text.matches("[\\w%+,./:=@-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}
