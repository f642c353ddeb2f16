package sfo.it.simulate.qemu;

/** An operation of the model has failed, as it would with a {@code HostException}. */
final class Refused extends Exception {
    private static final long serialVersionUID = 1;

    Refused(String why) {
        super(why, null, false, false);
    }
}
