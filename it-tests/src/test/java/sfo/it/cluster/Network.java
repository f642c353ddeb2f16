package sfo.it.cluster;

/** The faults that every back end's network offers. Cables keep their carrier. {@link Switch} has more. */
public interface Network {
    /** Cuts all networks between two appliances. Both still reach their ping targets. */
    void partition(Node one, Node other);
    /** Cuts an appliance off from everything. */
    void isolate(Node node);
    /** Ends all faults of the network. */
    void heal();
}
