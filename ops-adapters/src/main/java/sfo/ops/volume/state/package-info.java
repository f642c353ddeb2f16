/** The mirror record that each appliance stores for a volume. Depends on no back end. */
@NullMarked
package sfo.ops.volume.state;

import org.jspecify.annotations.NullMarked;
