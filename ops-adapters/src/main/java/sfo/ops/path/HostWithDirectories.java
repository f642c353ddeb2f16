package sfo.ops.path;

import java.nio.file.Path;
import java.util.List;
import sfo.ops.api.Host;
import sfo.ops.api.HostException;
import sfo.protocol.model.DirectoryContents;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Share;

/** A host whose volumes are directories of this machine. */
public interface HostWithDirectories extends Host {
    @Override
    default List<Path> createShareDirectories(GroupDefinition group, List<Share> shares) throws HostException {
        return MissingDirectories.create(shares, volume -> mountPoint(group.name(), volume));
    }

    @Override
    default void removeShareDirectories(List<Path> created) throws HostException {
        MissingDirectories.remove(created);
    }

    @Override
    default DirectoryContents contents(String group, Share share) {
        return MissingDirectories.contents(mountPoint(group, share.volume()).resolve(share.directory()));
    }

    @Override
    default void openShareDirectory(String group, Share share) throws HostException {
        MissingDirectories.open(share, mountPoint(group, share.volume()));
    }
}
