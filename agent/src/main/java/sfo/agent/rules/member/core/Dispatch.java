package sfo.agent.rules.member.core;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;

/**
 * One handler for each subtype of a sealed type. {@link #complete} fails if a subtype has none, so a new input, message
 * or state cannot be dropped silently.
 *
 * @param <T> the sealed type
 * @param <C> what the handlers act on
 */
public final class Dispatch<T, C> {
    private final Class<T> type;
    private final Map<Class<?>, BiConsumer<C, T>> handlers = new HashMap<>();

    public Dispatch(Class<T> type) {
        this.type = type;
    }

    public <S extends T> Dispatch<T, C> on(Class<S> subtype, BiConsumer<C, S> handler) {
        if (handlers.put(subtype, (target, value) -> handler.accept(target, subtype.cast(value))) != null) {
            throw new IllegalStateException("two handlers for " + subtype.getName());
        }
        return this;
    }

    /** States that nothing is done for a subtype. */
    public Dispatch<T, C> ignore(Class<? extends T> subtype) {
        return on(subtype, (target, value) -> {});
    }

    public BiConsumer<C, T> complete() {
        for (Class<?> subtype : type.getPermittedSubclasses()) {
            if (!handlers.containsKey(subtype)) {
                throw new IllegalStateException("no handler for " + subtype.getName());
            }
        }
        Map<Class<?>, BiConsumer<C, T>> table = Map.copyOf(handlers);
        return (target, value) ->
                Objects.requireNonNull(table.get(value.getClass())).accept(target, value);
    }
}
