package sfo.it.bench;

/** Measures the start of a JVM alone, as a baseline for the client. */
final class EmptyProgram {
    private EmptyProgram() {}

    public static void main(String[] args) {}
}
