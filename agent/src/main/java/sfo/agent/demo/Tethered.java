package sfo.agent.demo;

import java.io.IOException;
import sfo.agent.boot.Main;

/**
 * An agent that exits immediately, as if by kill -9, when its standard input is closed, so that it dies with the lab
 * that started it.
 */
public final class Tethered {
    private Tethered() {}

    public static void main(String[] words) {
        Thread.ofPlatform().daemon().name("tether").start(Tethered::watch);
        Main.main(words);
    }

    private static void watch() {
        try {
            System.in.transferTo(java.io.OutputStream.nullOutputStream());
        } catch (IOException e) {
            // A broken pipe also means that the lab has ended.
            Runtime.getRuntime().halt(137);
        }
        Runtime.getRuntime().halt(137);
    }
}
