package sfo.agent.monitor;

import jakarta.mail.MessagingException;
import jakarta.mail.Session;
import jakarta.mail.Transport;
import jakarta.mail.internet.MimeMessage;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import org.eclipse.angus.mail.smtp.SMTPAddressFailedException;
import org.eclipse.angus.mail.smtp.SMTPSendFailedException;
import sfo.config.load.Monitoring;
import sfo.ops.api.HostException;
import sfo.ops.exec.SecretFile;
import sfo.protocol.model.Endpoints;
import sfo.protocol.peer.SharedSettings;

/** Sends each message as plain-text mail through an SMTP server. */
record Mailer(Monitoring.Mail settings, String user, String password) implements Channel {
    /** Creates a mailer that uses the login in the settings, if there is one. */
    Mailer(Monitoring.Mail settings) {
        this(settings, "", "");
    }

    static Mailer of(SharedSettings.Mail mail) {
        return new Mailer(
                new Monitoring.Mail(
                        mail.server(),
                        mail.port(),
                        Monitoring.Security.valueOf(mail.security()),
                        mail.from(),
                        mail.to(),
                        Optional.empty()),
                mail.user(),
                mail.password());
    }

    @Override
    public String name() {
        return "mail " + Endpoints.of(settings.server(), settings.port());
    }

    @Override
    public void send(Message message) throws IOException {
        try {
            MimeMessage mail = new MimeMessage(Session.getInstance(properties(message.appliance())));
            mail.setFrom(settings.from());
            mail.setRecipients(jakarta.mail.Message.RecipientType.TO, String.join(",", settings.to()));
            mail.setSubject(message.title().replaceAll("\\R", " "), "UTF-8");
            mail.setHeader("Auto-Submitted", "auto-generated");
            mail.setText(message.text() + "\n\nReported at " + message.at() + "\n", "UTF-8");
            if (settings.login().isPresent()) {
                Monitoring.Login login = settings.login().get();
                Transport.send(mail, login.user(), SecretFile.firstLine(login.passwordFile()));
            } else if (!user.isEmpty()) {
                Transport.send(mail, user, password);
            } else {
                Transport.send(mail);
            }
        } catch (MessagingException e) {
            Exception cause = Objects.requireNonNullElse(e.getNextException(), e);
            String why = (e.getMessage() + (cause.equals(e) ? "" : ": " + cause.getMessage())).strip();
            int code = cause instanceof SMTPAddressFailedException refused
                    ? refused.getReturnCode()
                    : e instanceof SMTPSendFailedException refused ? refused.getReturnCode() : 0;
            throw code >= 500 ? new Channel.Rejected(why) : new IOException(why, e);
        } catch (HostException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /**
     * The name with which to greet the mail server. Servers may reject a name without a domain, but accept an address
     * literal (RFC 5321, section 4.1.3).
     */
    private String greeting(String appliance) throws IOException {
        if (appliance.contains(".")) {
            return appliance;
        }
        // Connecting a datagram socket selects the source address and sends nothing.
        try (DatagramSocket route = new DatagramSocket()) {
            route.connect(new InetSocketAddress(InetAddress.getByName(settings.server()), settings.port()));
            // Rebuild the address from its bytes to drop any IPv6 scope.
            String address = InetAddress.getByAddress(route.getLocalAddress().getAddress())
                    .getHostAddress();
            return "[" + (address.contains(":") ? "IPv6:" : "") + address + "]";
        }
    }

    private Properties properties(String appliance) throws IOException {
        Properties smtp = new Properties();
        String limit = String.valueOf(LIMIT.toMillis());
        String starttls = String.valueOf(settings.security() == Monitoring.Security.STARTTLS);
        smtp.setProperty("mail.smtp.host", settings.server());
        smtp.setProperty("mail.smtp.port", String.valueOf(settings.port()));
        smtp.setProperty("mail.smtp.connectiontimeout", limit);
        smtp.setProperty("mail.smtp.timeout", limit);
        smtp.setProperty("mail.smtp.starttls.enable", starttls);
        smtp.setProperty("mail.smtp.starttls.required", starttls);
        smtp.setProperty("mail.smtp.ssl.enable", String.valueOf(settings.security() == Monitoring.Security.TLS));
        smtp.setProperty("mail.smtp.ssl.checkserveridentity", "true");
        smtp.setProperty("mail.smtp.sendpartial", "true");
        // Set both properties, or the mail library would look up this host's name, which can hang during an outage.
        smtp.setProperty("mail.smtp.localhost", greeting(appliance));
        smtp.setProperty("mail.from", settings.from());
        return smtp;
    }
}
