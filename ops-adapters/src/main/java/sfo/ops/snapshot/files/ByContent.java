package sfo.ops.snapshot.files;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;

/** Compares fetched files with the live ones. Their inodes say nothing, so it reads both. */
public record ByContent(Tree source, Tree target, boolean attributes) implements Hints {
    @Override
    public boolean isEqual(Path path) throws IOException {
        try {
            Metadata wanted = Metadata.read(source.at(path), attributes);
            if (!wanted.equals(Metadata.read(target.at(path), attributes))) {
                return false;
            }
            if (!wanted.isFile()) {
                return true;
            }
            try (InputStream one = Files.newInputStream(source.at(path));
                    InputStream other = Metadata.openRegular(target.at(path))
                            .orElseThrow(() -> new NoSuchFileException(path.toString()))) {
                byte[] block;
                do {
                    block = one.readNBytes(64 << 10);
                    if (!Arrays.equals(block, other.readNBytes(64 << 10))) {
                        return false;
                    }
                } while (block.length > 0);
                return true;
            }
        } catch (NoSuchFileException removedByAClient) {
            return false;
        }
    }
}
