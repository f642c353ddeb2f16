package sfo.ops.volume;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.ResourceAccessMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Tests that mount, and may meet one another's mounts. They have a run of their own: among those that must not, all lanes but one
 * would wait for the lock.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Tag("side-by-side")
@ResourceLock(value = "mounts", mode = ResourceAccessMode.READ)
public @interface SideBySide {}
