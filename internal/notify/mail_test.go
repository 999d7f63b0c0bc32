package notify

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/http/httptest"
	"net/mail"
	"net/textproto"
	"strings"
	"testing"
)

// postOffice is a mail server on loopback. It refuses EHLO localhost, and a login that it does not offer.
type postOffice struct {
	tlsFirst, startTLS bool
	auth               string // the one method that it offers
	noGoodbye          bool
}

// session is what a client has sent.
type session struct {
	login, letter string
	secure        bool
}

func (p postOffice) listen(t *testing.T) (addr string, got <-chan session) {
	web := httptest.NewTLSServer(nil) // for its certificate, which no system trusts
	web.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	done := make(chan session, 1)
	go func() {
		if conn, err := l.Accept(); err == nil {
			defer conn.Close()
			done <- p.talk(conn, &tls.Config{Certificates: web.TLS.Certificates})
		}
	}()
	return l.Addr().String(), done
}

func (p postOffice) talk(conn net.Conn, secure *tls.Config) (s session) {
	if s.secure = p.tlsFirst; s.secure {
		conn = tls.Server(conn, secure)
	}
	c := textproto.NewConn(conn)
	decoded := func(text string) string { p, _ := base64.StdEncoding.DecodeString(text); return string(p) }
	c.PrintfLine("220 ready")
	for {
		line, err := c.ReadLine()
		switch verb, rest, _ := strings.Cut(line, " "); {
		case err != nil, verb == "EHLO" && rest == "localhost", verb == "QUIT" && p.noGoodbye:
			return s
		case verb == "EHLO" && p.startTLS && !s.secure:
			c.PrintfLine("250-hello\r\n250 STARTTLS")
		case verb == "EHLO":
			c.PrintfLine("250-hello\r\n250 AUTH %s", p.auth)
		case verb == "STARTTLS":
			c.PrintfLine("220 go")
			c, s.secure = textproto.NewConn(tls.Server(conn, secure)), true
		case verb == "AUTH" && !strings.HasPrefix(rest, p.auth):
			c.PrintfLine("504 not offered")
		case line == "AUTH LOGIN":
			for _, ask := range []string{"VXNlcm5hbWU6", "UGFzc3dvcmQ6"} {
				c.PrintfLine("334 %s", ask)
				line, _ = c.ReadLine()
				s.login += "\x00" + decoded(line)
			}
			c.PrintfLine("235 welcome")
		case verb == "AUTH":
			s.login = decoded(strings.TrimPrefix(rest, "PLAIN "))
			c.PrintfLine("235 welcome")
		case verb == "DATA":
			c.PrintfLine("354 go")
			letter, _ := c.ReadDotBytes()
			s.letter = string(letter)
			c.PrintfLine("250 taken")
		case verb == "QUIT":
			c.PrintfLine("221 bye")
		default:
			c.PrintfLine("250 ok")
		}
	}
}

func TestMailServers(t *testing.T) {
	for _, p := range []postOffice{{auth: "PLAIN"}, {auth: "LOGIN", startTLS: true}, {auth: "PLAIN", tlsFirst: true}, {auth: "LOGIN", noGoodbye: true}} {
		addr, got := p.listen(t)
		if p.tlsFirst {
			addr = "smtps://" + addr
		}
		c := Config{Mail: []string{"Anna <anna@example.org>"}, SMTP: addr, SMTPUser: "shop@example.org", PasswordFile: secretFile(t, "open sesame")}
		if err := c.Routes(nil)[0].Send(t.Context(), alarm("ж\r\nBcc: eve@example.org\r\n.\r\n")); err != nil {
			t.Fatalf("%+v: %v", p, err)
		}
		s := <-got
		m, err := mail.ReadMessage(strings.NewReader(s.letter))
		if err != nil || s.login != "\x00shop@example.org\x00open sesame" || s.secure != (p.tlsFirst || p.startTLS) {
			t.Fatalf("%+v: %+v, %v", p, s, err)
		}
		subject, _ := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
		body, _ := io.ReadAll(quotedprintable.NewReader(m.Body))
		if m.Header.Get("Bcc") != "" || m.Header.Get("Message-ID") == "" || m.Header.Get("Date") == "" || m.Header.Get("From") != "<shop@example.org>" ||
			!strings.HasPrefix(subject, "holdfast: job shop FAILED: ж") || !strings.Contains(string(body), "run shop\nvault: bakery\nmachine: till") {
			t.Errorf("%+v: %s", p, s.letter)
		}
	}
}

// The connection goes to loopback; only the server's name says that it is another machine.
func TestNoPasswordInTheClear(t *testing.T) {
	for _, p := range []postOffice{{auth: "PLAIN"}, {auth: "LOGIN"}, {auth: "CRAM-MD5"}, {auth: "PLAIN", startTLS: true}, {auth: "PLAIN", tlsFirst: true}} {
		addr, got := p.listen(t)
		conn, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		c := Config{SMTPUser: "shop", PasswordFile: secretFile(t, "open sesame")}
		err = converse(t.Context(), c, server{host: "mail.example.org", tlsFirst: p.tlsFirst}, conn, "anna@example.org", alarm("full").letter())
		conn.Close()
		if s := <-got; err == nil || s.login != "" || s.letter != "" {
			t.Errorf("%+v: %+v, %v", p, s, err)
		}
	}
}

func TestSilentMailServerEndsWithTheContext(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		if conn, err := l.Accept(); err == nil {
			cancel()
			io.Copy(io.Discard, conn)
			conn.Close()
		}
	}()
	if err := (Config{SMTP: l.Addr().String()}).sendMail(ctx, "anna@example.org", alarm("full").letter()); err == nil || !strings.Contains(err.Error(), "cancel") {
		t.Error(err)
	}
}

func TestPortAndHelloName(t *testing.T) {
	for text, tlsFirst := range map[string]bool{"mail.example.org:465": true, "[::1]:587": false, "smtps://mail.example.org:994": true} {
		if s, err := parseServer(text); err != nil || s.tlsFirst != tlsFirst {
			t.Errorf("%s: %+v, %v", text, s, err)
		}
	}
	for _, c := range [][3]string{
		{"till.example.org", "192.0.2.1", "till.example.org"}, {"till", "192.0.2.1", "[192.0.2.1]"}, {"till", "127.0.0.1", "till"},
		{"localhost.localdomain", "2001:db8::1", "[IPv6:2001:db8::1]"}, {"Anna's Mac.local", "192.0.2.1", "[192.0.2.1]"},
	} {
		if got := helloName(c[0], &net.TCPAddr{IP: net.ParseIP(c[1])}); got != c[2] {
			t.Errorf("%v: %s", c, got)
		}
	}
}
