package sfo.ops.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/**
 * The tests that every adapter must pass. A subclass provides the adapter and a resource that is not yet applied. Each
 * test restores the initial facts.
 */
public abstract class AdapterContract<R extends Resource> extends Sandbox {
    protected abstract Adapter<R> adapter();

    protected abstract R resource();

    /** Leaves the resource partly applied, as if the agent had been killed. */
    protected abstract void halfApply() throws Exception;

    /** Removes part of the applied resource without using the adapter. */
    protected abstract void takeAway() throws Exception;

    protected final Facts inspect() throws HostException {
        return adapter().inspect(resource(), call());
    }

    protected final void apply() throws HostException {
        adapter().apply(resource(), call());
        assertThat(holds()).as("%s", inspect()).isTrue();
    }

    protected final boolean holds() throws HostException {
        return holds(adapter(), resource());
    }

    protected final void revert(Facts before) throws HostException {
        adapter().revert(resource(), before, call());
        assertThat(inspect()).isEqualTo(before);
    }

    @Test
    void inspectAndRevertChangeNothingBeforeAnApply() throws Exception {
        assertThat(adapter().lacks()).isEmpty();
        Facts before = inspect();
        assertThat(inspect()).isEqualTo(before);
        assertThat(holds()).isFalse();
        revert(before);
    }

    @Test
    void applyAndRevertAreIdempotentAndRepeatable() throws Exception {
        Facts before = inspect();
        apply();
        Facts applied = inspect();
        apply();
        assertThat(inspect()).isEqualTo(applied);
        revert(before);
        revert(before);
        apply();
        revert(before);
    }

    @Test
    void completesAnInterruptedApply() throws Exception {
        Facts before = inspect();
        halfApply();
        apply();
        revert(before);
    }

    @Test
    void revertsAnInterruptedApply() throws Exception {
        Facts before = inspect();
        halfApply();
        revert(before);
    }

    @Test
    void detectsExternalRemovalAndStillAppliesAndReverts() throws Exception {
        Facts before = inspect();
        apply();
        takeAway();
        assertThat(holds()).as("%s", inspect()).isFalse();
        apply();
        takeAway();
        revert(before);
    }
}
