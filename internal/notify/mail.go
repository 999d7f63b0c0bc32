package notify

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	netmail "net/mail"
	"os"
	"strings"

	"github.com/wneessen/go-mail"

	"holdfast/internal/system/sockets"
)

// serverLimit is how many bytes a mail server may send in one session.
const serverLimit = 1 << 20

// server is a mail server.
type server struct {
	host, port string
	tlsFirst   bool // TLS begins with the first byte, not with STARTTLS
}

// parseServer reads HOST:PORT or smtps://HOST:PORT.
func parseServer(text string) (s server, err error) {
	text, s.tlsFirst = strings.CutPrefix(text, "smtps://")
	if s.host, s.port, err = net.SplitHostPort(text); err != nil || strings.ContainsAny(text, "/@") {
		return server{}, errors.New("smtp must be HOST:PORT, such as mail.example.org:587")
	}
	s.host, s.tlsFirst = cmp.Or(s.host, "localhost"), s.tlsFirst || s.port == "465"
	return s, nil
}

// isLocal reports whether the server is this machine: its certificate is seldom for that name, and
// no network lies between.
func (s server) isLocal() bool { return s.host == "localhost" || net.ParseIP(s.host).IsLoopback() }

// sender prefers the user name to the machine's: most servers accept only their own users as senders.
func (c Config) sender(hostname string) string {
	if _, err := netmail.ParseAddress(c.SMTPUser); err == nil {
		return cmp.Or(c.MailFrom, c.SMTPUser)
	}
	return cmp.Or(c.MailFrom, "holdfast@"+cmp.Or(hostname, "localhost"))
}

// Letter is the text of one mail.
type Letter struct{ Subject, Body string }

func (m Message) letter() Letter { return Letter{m.title(), m.body(longLimit, plain) + "\n"} }

// SendLetter sends a mail through the table's server, as Route.Send does.
func (c Config) SendLetter(ctx context.Context, to string, l Letter) error {
	return Route{Label: "mail", send: func(ctx context.Context, _ Message) error { return c.sendMail(ctx, to, l) }}.Send(ctx, Message{})
}

func (c Config) sendMail(ctx context.Context, to string, l Letter) error {
	s, err := parseServer(cmp.Or(c.SMTP, DefaultSMTP))
	if err != nil {
		return err
	}
	conn, err := sockets.Dial(ctx, "tcp", net.JoinHostPort(s.host, s.port))
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })() // the library heeds a context only while it dials
	if err = converse(ctx, c, s, conn, to, l); err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	return nil
}

// converse sends one mail over an open connection.
func converse(ctx context.Context, c Config, s server, conn net.Conn, to string, l Letter) error {
	hostname, _ := os.Hostname() // there are substitutes for an empty one
	letter := mail.NewMsg(mail.WithNoDefaultUserAgent())
	password, err := readSecret(c.PasswordFile)
	if err := errors.Join(err, letter.From(c.sender(hostname)), letter.To(to)); err != nil {
		return err
	}
	letter.Subject(l.Subject)
	letter.SetGenHeader("Auto-Submitted", "auto-generated")
	letter.SetBodyString(mail.TypeTextPlain, l.Body)
	client, err := mail.NewClient(s.host, append(s.options(conn, c.SMTPUser, password), mail.WithHELO(helloName(hostname, conn.LocalAddr())))...)
	if err == nil {
		err = client.DialAndSendWithContext(ctx, letter)
	}
	switch {
	case letter.IsDelivered(): // a failed QUIT must not make the mail go again
		return nil
	case err == nil:
		return errors.New("the server did not accept the mail")
	}
	return errors.New(strings.TrimPrefix(strings.TrimPrefix(err.Error(), "dial failed: "), "send failed: "))
}

// options choose encryption and login.
//
// SPEC: A password goes to another machine only over TLS, with a valid certificate.
func (s server) options(conn net.Conn, user, password string) []mail.Option {
	secure := &tls.Config{ServerName: s.host, InsecureSkipVerify: s.isLocal()}
	conn = limitedConn{conn, io.LimitReader(conn, serverLimit)}
	policy := mail.TLSOpportunistic
	if s.tlsFirst {
		conn, policy = tls.Client(conn, secure), mail.NoTLS
	} else if user != "" && !s.isLocal() {
		policy = mail.TLSMandatory
	}
	all := []mail.Option{
		mail.WithDialContextFunc(func(context.Context, string, string) (net.Conn, error) { return conn, nil }),
		mail.WithTLSConfig(secure), mail.WithTLSPolicy(policy), mail.WithTimeout(Limit), mail.WithoutNoop(), mail.WithoutRset(),
	}
	if user == "" {
		return all
	}
	methods := []mail.SMTPAuthType{mail.SMTPAuthPlain, mail.SMTPAuthLogin}
	if s.isLocal() {
		methods = []mail.SMTPAuthType{mail.SMTPAuthPlainNoEnc, mail.SMTPAuthLoginNoEnc}
	}
	return append(all, mail.WithUsername(user), mail.WithPassword(password), mail.WithOpportunisticSMTPAuth(methods...))
}

// helloName is the argument of EHLO. Servers refuse "localhost", and strict ones any name without a domain;
// RFC 5321 gives a machine without such a name its address in brackets.
func helloName(hostname string, local net.Addr) string {
	ip := net.IPv4(127, 0, 0, 1)
	if tcp, ok := local.(*net.TCPAddr); ok {
		ip = tcp.IP
	}
	usable := matches(`^[A-Za-z0-9][A-Za-z0-9.-]*$`, hostname) && !strings.HasPrefix(strings.ToLower(hostname), "localhost")
	switch {
	case usable && (strings.Contains(hostname, ".") || ip.IsLoopback()):
		return hostname
	case ip.To4() != nil:
		return "[" + ip.String() + "]"
	}
	return "[IPv6:" + ip.String() + "]"
}

type limitedConn struct {
	net.Conn
	r io.Reader
}

func (c limitedConn) Read(p []byte) (int, error) { return c.r.Read(p) }
