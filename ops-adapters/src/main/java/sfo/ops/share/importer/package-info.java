/** Reads the shares of an existing smb.conf, exports or ganesha.conf file. */
@NullMarked
package sfo.ops.share.importer;

import org.jspecify.annotations.NullMarked;
