package sfo.protocol.control;

import java.util.List;
import sfo.protocol.model.Share;

/**
 * One share through which clients reach certain files. The lists are text for people.
 *
 * @param directory the volume and the share's directory on it
 * @param write who can read and write
 * @param read who can only read
 * @param from the addresses that are admitted
 */
public record ShareEntrance(
        String share,
        Share.Protocol protocol,
        String directory,
        List<String> write,
        List<String> read,
        List<String> from) {}
