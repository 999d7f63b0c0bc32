package mailtest

import (
	"crypto/tls"
	"encoding/base64"
	"net"
	"net/http/httptest"
	"net/textproto"
	"strings"
	"testing"
)

// login is what a server demands before it takes mail.
type login struct {
	secure  *tls.Config
	command string // of a client that knows the password
}

// StartWithLogin starts a server that takes mail only after STARTTLS and a login. No system trusts its certificate.
func StartWithLogin(t testing.TB, user, password string) *Server {
	web := httptest.NewTLSServer(nil) // for its certificate
	web.Close()
	command := "AUTH PLAIN " + base64.StdEncoding.EncodeToString([]byte("\x00"+user+"\x00"+password))
	return serve(t, listen(t), &login{&tls.Config{Certificates: web.TLS.Certificates}, command})
}

// admit talks to a client until it has logged in over TLS, and leaves that command unanswered.
func (l login) admit(conn net.Conn) (_ *textproto.Conn, isAdmitted bool) {
	c, isSecure := textproto.NewConn(conn), false
	for reply := "220 ready"; ; {
		if reply != "" && c.PrintfLine("%s", reply) != nil {
			return nil, false
		}
		line, err := c.ReadLine()
		switch verb, _, _ := strings.Cut(line, " "); {
		case err != nil:
			return nil, false
		case isSecure && line == l.command:
			return c, true
		case verb == "EHLO" && isSecure:
			reply = "250-hello\r\n250 AUTH PLAIN"
		case verb == "EHLO":
			reply = "250-hello\r\n250 STARTTLS"
		case verb == "STARTTLS":
			if c.PrintfLine("220 go on") != nil {
				return nil, false
			}
			c = textproto.NewConn(tls.Server(conn, l.secure))
			isSecure, reply = true, ""
		default:
			reply = "535 log in with the right password first"
		}
	}
}
