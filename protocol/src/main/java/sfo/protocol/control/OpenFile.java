package sfo.protocol.control;

/**
 * A file or folder that an SMB client has open.
 *
 * @param path begins with the name of its volume
 * @param user empty if the account is unknown
 * @param locked whether the client keeps others from writing to the file, or has locked a range of it
 */
public record OpenFile(String path, String user, String address, boolean writes, boolean locked) {}
