package sfo.testing;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.platform.commons.support.ReflectionSupport;

/** Reaches the objects that an engine has assembled for a volume, which it hands to nobody. */
public final class Internals {
    private Internals() {}

    /** The nearest object of this type in the fields of {@code owner}, or in those of the product's objects there. */
    public static <T> T of(Object owner, Class<T> type) {
        return find(owner, type).orElseThrow();
    }

    public static <T> Optional<T> find(Object owner, Class<T> type) {
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        Queue<Object> queue = new ArrayDeque<>(List.of(owner));
        while (!queue.isEmpty() && !type.isInstance(queue.element())) {
            Object next = queue.remove();
            if (next.getClass().getName().startsWith("sfo.") && seen.add(next)) {
                Stream.of(next.getClass().getDeclaredFields())
                        .filter(field -> !Modifier.isStatic(field.getModifiers()))
                        .flatMap(field -> Stream.ofNullable(ReflectionSupport.tryToReadFieldValue(field, next)
                                .toOptional()
                                .orElse(null)))
                        .forEach(queue::add);
            }
        }
        return Optional.ofNullable(queue.peek()).map(type::cast);
    }

    /** The parts of one volume of a {@code DrbdMirror} or a {@code QemuMirror}. */
    public static Object volume(Object mirror, String group, String volume) {
        Method of = ReflectionSupport.findMethod(mirror.getClass(), "of", String.class, String.class)
                .orElseThrow();
        return ReflectionSupport.invokeMethod(of, mirror, group, volume);
    }
}
