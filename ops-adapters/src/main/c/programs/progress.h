/*
 * Writes and reads a volume's progress index (ADR 0016).
 *
 * btrfs and ZFS count their transactions at a fixed place on the disk. ext4 and XFS have no such counter, so the index
 * is a stamp in a file. They overwrite a file in place, so the stamp can be read from a disk that is not mounted.
 */
#include <endian.h>
#include <inttypes.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <stdlib.h>
#include <sys/ioctl.h>

#define STAMP "sfo-progress "

enum { BLOCK = 4096, RESULT = 128, UUID = 16, UBERBLOCKS = 128 << 10, UBERBLOCK = 1024 };

static _Alignas(BLOCK) char disk_data[UBERBLOCKS + 1];

static uint64_t stamp_index(const char *text) {
    return strncmp(text, STAMP, strlen(STAMP)) == 0 ? strtoull(text + strlen(STAMP), NULL, 10) : 0;
}

static uint64_t present_index(int file) {
    char present[RESULT] = "";
    return pread(file, present, sizeof present - 1, 0) > 0 ? stamp_index(present) : 0;
}

/* Fills a block with the stamp that follows both the file's present stamp and the index "least". */
static void next_stamp(int file, uint64_t least, char block[BLOCK]) {
    uint64_t index = present_index(file);
    if (index < least || index > INT64_MAX / 2) index = least;
    snprintf(block, BLOCK, STAMP "%" PRIu64 "\n", index + 1);
}

/* Where the file's first byte is on the disk, or 0 if the file system does not say. */
static uint64_t disk_offset(int file) {
    _Alignas(struct fiemap) char request[sizeof(struct fiemap) + sizeof(struct fiemap_extent)] = {0};
    struct fiemap *map = (struct fiemap *)request;
    map->fm_length = 1;
    map->fm_extent_count = 1;
    if (ioctl(file, FS_IOC_FIEMAP, map) != 0 || map->fm_mapped_extents != 1) return 0;
    return map->fm_extents[0].fe_physical;
}

/* Reads whole blocks into disk_data. Whatever lies beyond the end of the disk reads as zeros. */
static int read_disk(int disk, uint64_t offset, size_t bytes) {
    memset(disk_data, 0, bytes + 1);
    return pread(disk, disk_data, bytes, offset) < 0 ? errno : 0;
}

static uint64_t number_at(const char *at) {
    uint64_t number;
    memcpy(&number, at, sizeof number);
    return le64toh(number);
}

static void describe(const char *id, size_t bytes, uint64_t index, char result[RESULT]) {
    for (size_t i = 0; i < bytes; i++) sprintf(result + 2 * i, "%02x", (unsigned char)id[i]);
    sprintf(result + 2 * bytes, " %" PRIu64, index);
}

static int read_stamp(int disk, const char *magic, size_t magic_at, size_t uuid_at, uint64_t offset, char result[RESULT]) {
    int error = read_disk(disk, 0, BLOCK);
    if (error || memcmp(disk_data + magic_at, magic, strlen(magic)) != 0) return error;
    char uuid[UUID];
    memcpy(uuid, disk_data + uuid_at, UUID);
    error = read_disk(disk, offset - offset % BLOCK, BLOCK);
    describe(uuid, UUID, stamp_index(disk_data + offset % BLOCK), result);
    return error;
}

static int read_generation(int disk, char result[RESULT]) {
    int error = read_disk(disk, 64 << 10, BLOCK);
    if (!error && memcmp(disk_data + 64, "_BHRfS_M", 8) == 0) describe(disk_data + 32, UUID, number_at(disk_data + 72), result);
    return error;
}

/* The newest uberblock of the first label. The sum of the device GUIDs identifies the pool. */
static int read_transaction_group(int disk, char result[RESULT]) {
    int error = read_disk(disk, UBERBLOCKS, UBERBLOCKS);
    uint64_t newest = 0;
    for (const char *block = disk_data; !error && block < disk_data + UBERBLOCKS; block += UBERBLOCK) {
        if (number_at(block) == 0x00bab10c && number_at(block + 16) > newest) {
            newest = number_at(block + 16);
            describe(block + 24, sizeof newest, newest, result);
        }
    }
    return error;
}

/* Reports the file system's ID and index, or nothing if the disk has no such file system. Returns 0 or an error number. */
static int read_progress(char type, uint64_t offset, const char *path, char result[RESULT]) {
    /* Bypass the page cache, which DRBD does not update. Some file systems do not allow that for a backing file. */
    int disk = open(path, O_RDONLY | O_NOCTTY | O_DIRECT);
    if (disk < 0 && errno == EINVAL) disk = open(path, O_RDONLY | O_NOCTTY);
    if (disk < 0) return errno;
    int error = type == 'E'   ? read_stamp(disk, "\x53\xef", 1080, 1128, offset, result)
                : type == 'X' ? read_stamp(disk, "XFSB", 0, 32, offset, result)
                : type == 'B' ? read_generation(disk, result)
                              : read_transaction_group(disk, result);
    close(disk);
    return error;
}
