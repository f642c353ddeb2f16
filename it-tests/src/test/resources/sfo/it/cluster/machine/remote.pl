# Runs programs on a test machine. Needs only perl-base, which every Debian system has.
#   perl remote.pl serve ADDRESS:PORT        on the machine
#   perl remote.pl run SOCKET PROGRAM...     on the host; exits with 255 if the connection is lost
# A frame is a type, a length and data. The client sends one frame of arguments, and then its raw standard input.
use strict;
use warnings;
use Socket qw(:DEFAULT IPPROTO_TCP TCP_NODELAY);
use constant { ARGUMENTS => 0, OUTPUT => 1, ERRORS => 2, EXIT => 3, WNOHANG => 1, CHUNK => 65536 };

sub fail { print STDERR "remote.pl: @_\n"; exit 255 }

sub write_all {
    my ($to, $data) = @_;
    substr($data, 0, syswrite($to, $data) // return, '') while length $data;
}

sub read_exactly {
    my ($from, $size) = @_;
    my $data = '';
    sysread($from, $data, $size - length $data, length $data) or fail 'connection lost' while length $data < $size;
    return $data;
}

sub write_frame { write_all(shift, pack 'C N/a*', @_) }

sub read_frame {
    my ($from) = @_;
    my ($type, $size) = unpack 'C N', read_exactly($from, 5);
    return ($type, read_exactly($from, $size));
}

# Reads to the end even if nobody wants the data: closing a socket with unread data would reset the connection.
sub copy {
    my ($from, $to) = @_;
    local $SIG{PIPE} = 'IGNORE';
    while (sysread $from, my $data, CHUNK) { write_all($to, $data) }
}

# Returns the program's wait status once it has exited, even if a daemon has inherited its pipes.
sub forward_output {
    my ($client, $pid, %pipes) = @_;
    my $status;
    while (%pipes) {
        $status = $? if !defined $status && waitpid($pid, WNOHANG) > 0;
        my $ready = '';
        vec($ready, fileno $_, 1) = 1 for values %pipes;
        last if !select($ready, undef, undef, defined $status ? 0 : 0.2) && defined $status;
        for my $type (grep { vec $ready, fileno $pipes{$_}, 1 } keys %pipes) {
            if (sysread $pipes{$type}, my $data, CHUNK) { write_frame($client, $type, $data) } else { delete $pipes{$type} }
        }
    }
    return $status // do { waitpid $pid, 0; $? };
}

sub execute {
    my ($client) = @_;
    recv $client, my $first, 1, MSG_PEEK;
    return if !length $first;    # a probe of the port
    my @argv = unpack '(N/a*)*', (read_frame($client))[1];
    if (!(open(STDIN, '-|') // fail "fork: $!")) { copy($client, \*STDOUT); exit }
    pipe(my $output, my $output_end) && pipe(my $errors, my $errors_end) or fail "pipe: $!";
    my $pid = fork // fail "fork: $!";
    if (!$pid) {
        open(STDOUT, '>&', $output_end) && open(STDERR, '>&', $errors_end) or fail "dup: $!";
        exec { $argv[0] } @argv or exit 127;
    }
    close $_ for $output_end, $errors_end;
    my $status = forward_output($client, $pid, OUTPUT, $output, ERRORS, $errors);
    write_frame($client, EXIT, $status & 127 ? 128 + ($status & 127) : $status >> 8);
    shutdown $client, SHUT_WR;
}

sub serve {
    my ($address, $port) = split /:/, shift;
    socket my $server, AF_INET, SOCK_STREAM, 0 or fail "socket: $!";
    setsockopt $server, IPPROTO_TCP, TCP_NODELAY, 1;
    bind($server, sockaddr_in($port, inet_aton($address))) && listen($server, SOMAXCONN) or fail "listen: $!";
    $SIG{CHLD} = 'IGNORE';
    while (1) {
        accept my $client, $server or next;
        next if fork // 1;
        $SIG{CHLD} = 'DEFAULT';
        execute($client);
        exit;
    }
}

sub run {
    my ($path, @argv) = @_;
    socket my $server, AF_UNIX, SOCK_STREAM, 0 or fail "socket: $!";
    connect $server, sockaddr_un($path) or fail "the machine has no power: $!";
    write_frame($server, ARGUMENTS, pack '(N/a*)*', @argv);
    our $feeder = fork // fail "fork: $!";
    END { kill 'KILL', $feeder if $feeder }
    if (!$feeder) {
        close $_ for \*STDOUT, \*STDERR;
        copy(\*STDIN, $server);
        shutdown $server, SHUT_WR;
        exit;
    }
    while (my ($type, $data) = read_frame($server)) {
        exit $data if $type == EXIT;
        write_all($type == OUTPUT ? \*STDOUT : \*STDERR, $data);
    }
}

my $mode = { serve => \&serve, run => \&run }->{ shift // '' } or fail 'expected serve or run';
$mode->(@ARGV);
