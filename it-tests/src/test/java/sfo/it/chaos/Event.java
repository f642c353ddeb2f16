package sfo.it.chaos;

/**
 * One line of a history.
 *
 * @param begin in milliseconds since the epoch, like {@code end}
 * @param actor a client, an appliance, or {@code schedule}
 * @param ok false if the action failed or its outcome is unknown
 */
record Event(long begin, long end, String actor, String action, String key, String value, boolean ok) {
    static Event parse(String line) {
        String[] fields = line.split("\t", -1);
        return new Event(
                Long.parseLong(fields[0]),
                Long.parseLong(fields[1]),
                fields[2],
                fields[3],
                fields[4],
                fields[5],
                fields[6].equals("ok"));
    }

    String line() {
        return String.join(
                "\t",
                Long.toString(begin),
                Long.toString(end),
                actor,
                action,
                key,
                value.replaceAll("\\s+", " "),
                ok ? "ok" : "failed");
    }

    boolean is(String wanted) {
        return action.equals(wanted);
    }
}
