package sfo.agent.control;

import sfo.agent.cli.CommandRunner;

/** The main class for the commands that need no agent, such as help. Its name is part of the released interface. */
public final class Words {
    private Words() {}

    public static void main(String[] args) {
        CommandRunner.main(args);
    }
}
