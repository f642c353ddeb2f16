package sfo.ops.tiebreaker;

import com.hierynomus.msdtyp.AccessMask;
import com.hierynomus.mserref.NtStatus;
import com.hierynomus.msfscc.fileinformation.FileNamesInformation;
import com.hierynomus.mssmb2.SMB2CreateDisposition;
import com.hierynomus.mssmb2.SMB2Dialect;
import com.hierynomus.mssmb2.SMB2ShareAccess;
import com.hierynomus.mssmb2.SMBApiException;
import com.hierynomus.smbj.SMBClient;
import com.hierynomus.smbj.SmbConfig;
import com.hierynomus.smbj.auth.AuthenticationContext;
import com.hierynomus.smbj.connection.Connection;
import com.hierynomus.smbj.session.SMB2GuestSigningRequiredException;
import com.hierynomus.smbj.session.Session;
import com.hierynomus.smbj.share.DiskShare;
import com.hierynomus.smbj.share.File;
import java.io.IOException;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.model.Tiebreaker;
import sfo.protocol.peer.TiebreakerRequest.Login;

/**
 * A connection keeps a marker file open, and shares it with nobody. Another connection that is refused the file is therefore
 * on the same server, which a replicated copy of the file would not prove. Load this class only through {@link SmbLibrary}.
 */
public final class SmbConnection implements ShareConnection {
    public static final Factory FACTORY = SmbConnection::open;

    private static final Logger LOG = LoggerFactory.getLogger(SmbConnection.class);
    private static final SecureRandom RANDOM = new SecureRandom();
    /** Long enough for a server that must first spin its disks up. */
    private static final int TIMEOUT_SECONDS = 15;

    private static final String MARKER = "connection-";
    private static final String TOKEN = "token-";
    private static final String TRIAL = "trial-";
    private static final Duration TRIAL_INTERVAL = Duration.ofSeconds(15);

    /** By NTSTATUS, because the library has no names for most of them. */
    private static final Map<Long, String> LOGIN_REFUSALS = Map.of(
            0xC000006DL, "the server refused the user or the password",
            0xC0000071L, "the user's password has expired",
            0xC0000072L, "the user's account is disabled",
            0xC0000193L, "the user's account has expired",
            0xC0000224L, "the user must change the password",
            0xC0000234L, "the user's account is locked",
            0xC0000418L, "the server does not allow NTLM, which the agent needs to log in");

    private static final Map<Long, String> WRITE_REFUSALS = Map.of(
            0xC0000044L, "the user's quota is used up",
            0xC000007FL, "the share is full",
            0xC00000A2L, "the share is read-only");
    private static final String DFS =
            "it is part of a DFS namespace or of a cluster, so more than one server may answer; name a plain share on one server";

    private final String id = HexFormat.of().toHexDigits(RANDOM.nextLong());
    private final Set<String> present = new HashSet<>();
    private final Connection connection;
    private final DiskShare share;
    private final String directory;
    private final File marker;
    private volatile boolean failed;
    private Call untilTrial = Call.within(Duration.ZERO);

    private SmbConnection(Connection connection, DiskShare share, String directory) {
        this.connection = connection;
        this.share = share;
        this.directory = directory;
        unless(() -> share.mkdir(directory), NtStatus.STATUS_OBJECT_NAME_COLLISION);
        // Not deleted on close, because some versions of ksmbd would then refuse it without a sharing violation.
        this.marker = share.openFile(
                path(MARKER + id),
                EnumSet.of(AccessMask.FILE_WRITE_DATA),
                null,
                EnumSet.noneOf(SMB2ShareAccess.class),
                SMB2CreateDisposition.FILE_CREATE,
                null);
    }

    /** Servers admit guests in different ways: as the user Guest, or without a user. */
    private static ShareConnection open(InetAddress server, String group, Tiebreaker where, Optional<Login> login)
            throws HostException {
        if (login.isPresent()) {
            Login user = login.get();
            return openAs(
                    new AuthenticationContext(user.user(), user.password().toCharArray(), user.domain()),
                    server,
                    group,
                    where);
        }
        try {
            return openAs(AuthenticationContext.guest(), server, group, where);
        } catch (HostException e) {
            if (e.getCause() instanceof SMBApiException refusal
                    && refusal.getStatus() == NtStatus.STATUS_LOGON_FAILURE) {
                return openAs(AuthenticationContext.anonymous(), server, group, where);
            }
            throw e;
        }
    }

    private static ShareConnection openAs(
            AuthenticationContext user, InetAddress server, String group, Tiebreaker where) throws HostException {
        SmbConfig.Builder config = SmbConfig.builder()
                .withSigningRequired(!where.guest())
                .withEncryptData(!where.guest())
                .withDfsEnabled(false)
                .withBufferSize(64 << 10)
                .withTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        if (user.isAnonymous()) {
            // The library crashes when it derives the keys of SMB 3 for such a session.
            config.withDialects(SMB2Dialect.SMB_2_1, SMB2Dialect.SMB_2_0_2);
        }
        String directory = (where.directory().isEmpty() ? "" : where.directory().replace('/', '\\') + "\\") + "sfo-"
                + group + "-" + where.id();
        try {
            Connection connection = new SMBClient(config.build()).connect(server.getHostAddress(), where.port());
            try {
                Session session = connection.authenticate(user);
                if (session.isGuest()) {
                    // On SMB 2, the library would sign with a key that the server does not have.
                    session.getSessionContext().setSessionKey(null);
                }
                if (!(session.connectShare(where.share()) instanceof DiskShare share)) {
                    throw new HostException("it is not a file share");
                }
                if (share.getTreeConnect().isDfsShare()
                        || share.getTreeConnect().isScaleoutShare()) {
                    throw new HostException(DFS);
                }
                return new SmbConnection(connection, share, directory);
            } catch (HostException | RuntimeException e) {
                connection.close(true);
                throw e;
            }
        } catch (IOException | RuntimeException e) {
            if (!where.guest()
                    && e instanceof SMBApiException refusal
                    && LOGIN_REFUSALS.containsKey(refusal.getStatusCode())) {
                throw new LoginRefused(describe(e), refusal.getStatus() == NtStatus.STATUS_LOGON_FAILURE, e);
            }
            throw new HostException(describe(e), e);
        }
    }

    private static String describe(Throwable error) {
        if (error instanceof SMB2GuestSigningRequiredException) {
            return "the server admits this login only as a guest, whose messages cannot be signed; check the credentials";
        }
        if (error instanceof SMBApiException refusal) {
            return switch (refusal.getStatus()) {
                case STATUS_ACCESS_DENIED ->
                    "access is denied: the share is read-only, needs other credentials, or requires AES-256, which the agent lacks";
                case STATUS_INVALID_PARAMETER ->
                    "the server rejected the request; if it requires signing with GMAC, also allow CMAC";
                case STATUS_BAD_NETWORK_NAME -> "the server has no such share, or only a DFS referral of that name";
                case STATUS_OBJECT_PATH_NOT_FOUND, STATUS_OBJECT_NAME_NOT_FOUND -> "the directory does not exist";
                case STATUS_PATH_NOT_COVERED -> DFS;
                default ->
                    LOGIN_REFUSALS.getOrDefault(
                            refusal.getStatusCode(),
                            WRITE_REFUSALS.getOrDefault(
                                    refusal.getStatusCode(),
                                    "the server answered %s (0x%08x)"
                                            .formatted(refusal.getStatus(), refusal.getStatusCode())));
            };
        }
        if (error instanceof TimeoutException) {
            return "the server did not answer within " + TIMEOUT_SECONDS + " s";
        }
        return error.getCause() == null
                ? Objects.requireNonNullElse(error.getMessage(), error.toString())
                : describe(error.getCause());
    }

    private String path(String name) {
        return directory + "\\" + name;
    }

    /** Sends the request, and returns its status if that is success or one of those expected. */
    private static NtStatus unless(Runnable request, NtStatus... expected) {
        try {
            request.run();
            return NtStatus.STATUS_SUCCESS;
        } catch (SMBApiException e) {
            if (List.of(expected).contains(e.getStatus())) {
                return e.getStatus();
            }
            throw e;
        }
    }

    private NtStatus delete(Runnable request) {
        return unless(
                request,
                NtStatus.STATUS_SHARING_VIOLATION,
                NtStatus.STATUS_DELETE_PENDING,
                NtStatus.STATUS_OBJECT_NAME_NOT_FOUND);
    }

    private HostException fail(RuntimeException e) {
        failed = true;
        return new HostException(describe(e), e);
    }

    @Override
    public String id() {
        return id;
    }

    @Override
    public synchronized Listing read() throws HostException {
        try {
            List<String> names = share.list(directory, FileNamesInformation.class).stream()
                    .map(FileNamesInformation::getFileName)
                    .toList();
            List<String> markers = after(MARKER, names);
            if (!markers.contains(id)) {
                throw new HostException("files were removed from the directory " + directory);
            }
            boolean due = untilTrial.left().isZero();
            present.retainAll(due ? List.of() : markers);
            for (String other : markers) {
                if (!other.equals(id)
                        && !present.contains(other)
                        && delete(() -> share.rm(path(MARKER + other))) == NtStatus.STATUS_SHARING_VIOLATION) {
                    present.add(other);
                }
            }
            if (due) {
                tryCreating(after(TRIAL, names));
            }
            return new Listing(List.copyOf(present), after(TOKEN, names));
        } catch (RuntimeException e) {
            throw fail(e);
        }
    }

    /** A share that is full or has become read-only can still be listed. */
    private void tryCreating(List<String> leftovers) {
        leftovers.stream()
                .filter(other -> !present.contains(other))
                .forEach(other -> delete(() -> share.rmdir(path(TRIAL + other), false)));
        share.mkdir(path(TRIAL + id));
        delete(() -> share.rmdir(path(TRIAL + id), false));
        untilTrial = Call.within(TRIAL_INTERVAL);
    }

    private static List<String> after(String prefix, List<String> names) {
        return names.stream()
                .filter(name -> name.matches(prefix + "[-.0-9a-f]+"))
                .map(name -> name.substring(prefix.length()))
                .toList();
    }

    @Override
    public boolean create(String token) throws HostException {
        try {
            return unless(() -> share.mkdir(path(TOKEN + token)), NtStatus.STATUS_OBJECT_NAME_COLLISION)
                    == NtStatus.STATUS_SUCCESS;
        } catch (RuntimeException e) {
            throw fail(e);
        }
    }

    @Override
    public void remove(String token) throws HostException {
        try {
            delete(() -> share.rmdir(path(TOKEN + token), false));
        } catch (RuntimeException e) {
            throw fail(e);
        }
    }

    @Override
    public void close() {
        try {
            try {
                if (!failed) {
                    marker.close();
                    delete(() -> share.rm(path(MARKER + id)));
                    unless(() -> share.rmdir(directory, false), NtStatus.STATUS_DIRECTORY_NOT_EMPTY);
                }
            } finally {
                connection.close(true);
            }
        } catch (IOException | RuntimeException e) {
            LOG.info("The directory {} may remain on the tie-breaker: {}", directory, describe(e));
        }
    }
}
