package sfo.ops.volume.qemu.rules;

import java.util.ArrayList;
import java.util.List;
import sfo.ops.api.HostException;
import sfo.ops.volume.engine.Decision;
import sfo.ops.volume.qemu.commands.Records;

/** Shows what the executor does with a decision. */
final class Effects {
    static final String REFUSED = "refused";

    private Effects() {}

    /** The stored records and the commands, in their order, and then any refusal. */
    static <C> List<Object> effects(Decision<C> decision) {
        List<Object> effects = new ArrayList<>();
        try {
            Records.execute(decision, effects::add, effects::add);
        } catch (HostException e) {
            effects.add(REFUSED);
        }
        return effects;
    }
}
