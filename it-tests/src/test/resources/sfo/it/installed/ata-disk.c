/* Preloaded into smartd, this answers its ATA requests as a disk would. With DISK_HEALTH=failing, the disk predicts its failure. */
#include <errno.h>
#include <linux/hdreg.h>
#include <stdlib.h>
#include <string.h>

enum { SECTOR = 512, HEADER = 4, CHECK_POWER_MODE = 0xe5, IDENTIFY = 0xec, READ_VALUES = 0xd0 };

static void answer(unsigned char *registers) {
    unsigned char *data = registers + HEADER;
    if (registers[0] == CHECK_POWER_MODE) {
        registers[2] = 0xff; /* spinning */
    } else if (registers[0] == IDENTIFY) {
        memset(data, 0, SECTOR);
        data[2 * 82] = data[2 * 85] = 1;            /* SMART is supported and enabled */
        data[2 * 83 + 1] = data[2 * 87 + 1] = 0x40; /* those two words are valid */
    } else if (registers[2] == READ_VALUES) {
        memset(data, 0, SECTOR);
        data[367] = 0x10;               /* self-tests are supported */
        data[SECTOR - 1] = 256 - 0x10; /* checksum */
    }
}

int ioctl(int descriptor, unsigned long request, unsigned char *registers) {
    (void) descriptor;
    if (request == HDIO_DRIVE_CMD) {
        answer(registers);
        return 0;
    }
    if (request == HDIO_DRIVE_TASK) {
        const char *health = getenv("DISK_HEALTH");
        int failing = health != NULL && strcmp(health, "failing") == 0;
        registers[4] = failing ? 0xf4 : 0x4f;
        registers[5] = failing ? 0x2c : 0xc2;
        return 0;
    }
    errno = ENOTTY;
    return -1;
}
