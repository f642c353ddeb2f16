package sfo.protocol.model;

/** What a directory holds before it is shared. */
public enum DirectoryContents {
    /** It does not exist, or a former share with rights has left it empty. */
    MISSING,
    EMPTY,
    /** It has files, or cannot be inspected. */
    FILES,
    /** It has files, and a former share gave it to {@link Permissions#OWN_ACCOUNT}. */
    CLOSED_BY_RIGHTS;

    public boolean hasFiles() {
        return this != MISSING && this != EMPTY;
    }
}
