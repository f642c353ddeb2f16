package sfo.it.cluster;

/**
 * The network faults that every back end supports. None of them makes a NIC lose its carrier. {@link Switch} offers
 * more faults.
 */
public interface Network {
    /** Cuts all networks between two appliances. Both still reach their ping targets. */
    void partition(Node one, Node other);
    /** Cuts an appliance off from everything. */
    void isolate(Node node);
    /** Ends all faults of the network. */
    void heal();
}
