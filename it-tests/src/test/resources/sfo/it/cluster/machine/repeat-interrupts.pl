# Repeats the disk interrupts that a user-mode Linux kernel has not read. Ends with the storage daemon.
#   perl repeat-interrupts.pl PID_OF_THE_STORAGE_DAEMON
# The kernel polls for edges, and occasionally misses one. The daemon sends no further interrupt until the
# first one has been handled, so the disk would hang for good. A superfluous interrupt is harmless.
use strict;
use warnings;
use Socket qw(MSG_DONTWAIT MSG_NOSIGNAL);
use constant { PIDFD_OPEN => 434, PIDFD_GETFD => 438, SIOCOUTQ => 0x5411 };

my $pid = 0 + shift;
(my $daemon = syscall PIDFD_OPEN, $pid, 0) >= 0 or die "pidfd_open: $!";

# Interrupts travel through a socket pair, whose addresses consist of the address family alone.
sub is_pair {
    my ($socket) = @_;
    return 2 == grep { length($_ // '') == 2 } getsockname($socket), getpeername($socket);
}

while (opendir my $descriptors, "/proc/$pid/fd") {
    for my $number (grep { -S "/proc/$pid/fd/$_" } readdir $descriptors) {
        (my $copy = syscall PIDFD_GETFD, $daemon, 0 + $number, 0) >= 0 or next;    # closed meanwhile
        open my $socket, '+<&=', $copy or die "fdopen: $!";
        my $unread = pack 'i', 0;
        if (is_pair($socket) && ioctl($socket, SIOCOUTQ, $unread) && unpack 'i', $unread) {
            send $socket, pack('Q', 1), MSG_DONTWAIT | MSG_NOSIGNAL;
        }
        close $socket;
    }
    select undef, undef, undef, 0.5;
}
