package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Locale;

/**
 * The network device that carries a failover interface on one member.
 *
 * @param ipvlan whether a shared device gets an ipvlan, which uses the device's own MAC address
 * @param noMacTest true to skip testing whether the switch port accepts another MAC address
 */
public record Nic(
        String device,
        Use use,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean ipvlan,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean noMacTest) {
    public enum Use {
        /** A macvlan or ipvlan on top of the device, which the host keeps using. */
        SHARED,
        /**
         * The device is reserved for the group, and can be moved into the group's network namespace. The agent refuses
         * a device that is already in use.
         */
        SPARE
    }

    public Nic {
        Names.device(device);
    }

    public Nic(String device, Use use) {
        this(device, use, false, false);
    }

    /** @throws Invalid unless {@code text} is a device, followed by a valid combination of options */
    public static Nic parse(String text) {
        String[] parts = text.split(",", 2);
        return switch (parts.length == 1 ? "shared" : parts[1].toLowerCase(Locale.ROOT)) {
            case "shared" -> new Nic(parts[0], Use.SHARED);
            case "spare" -> new Nic(parts[0], Use.SPARE);
            case "ipvlan" -> new Nic(parts[0], Use.SHARED, true, false);
            case "no-mac-test" -> new Nic(parts[0], Use.SHARED, false, true);
            case "spare,no-mac-test", "no-mac-test,spare" -> new Nic(parts[0], Use.SPARE, false, true);
            default ->
                throw new Invalid("NIC", text, "DEVICE, DEVICE,spare, DEVICE,ipvlan or DEVICE[,spare],no-mac-test");
        };
    }

    /** The form that {@link #parse} reads. */
    public String text() {
        return device
                + (use == Use.SPARE ? ",spare" : "")
                + (ipvlan ? ",ipvlan" : "")
                + (noMacTest ? ",no-mac-test" : "");
    }

    public Nic withIpvlan() {
        return new Nic(device, Use.SHARED, true, false);
    }

    /** The command that gives a member this NIC. */
    public String command(String group, String slot, String member) {
        String command = "sfo group set " + group + " --nic " + member + "=" + text();
        return slot.equals("fo0") ? command : command + " --slot " + slot;
    }
}
