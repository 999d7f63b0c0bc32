// Package mailtest is a mail server on loopback for tests of what nodes write. It keeps letters in memory and
// delivers none. The tests of each method of encryption and login have their own server in package notify.
package mailtest

import (
	"bytes"
	"io"
	"mime"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"net/textproto"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/internal/notify"
)

const patience = 3 * time.Minute

// Server accepts mail for any address until its test ends. It is safe for concurrent use.
type Server struct {
	listener net.Listener
	login    *login // nil if the server takes mail from any client

	mu           sync.Mutex
	changed      chan struct{} // closed and replaced after each change
	letters      map[string][]notify.Letter
	refuse, hang bool
	failures     map[string]int // by address: mails that were refused, or left hanging
}

// Start starts a server.
func Start(t testing.TB) *Server { return Serve(t, listen(t)) }

func listen(t testing.TB) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// Serve starts a server on a listener, which it closes.
func Serve(t testing.TB, l net.Listener) *Server { return serve(t, l, nil) }

func serve(t testing.TB, l net.Listener, needed *login) *Server {
	s := &Server{listener: l, login: needed, changed: make(chan struct{}), letters: map[string][]notify.Letter{}, failures: map[string]int{}}
	var group sync.WaitGroup
	ended := make(chan struct{})
	group.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			group.Go(func() { <-ended; conn.Close() })
			group.Go(func() { defer conn.Close(); s.talk(conn) })
		}
	})
	t.Cleanup(func() { l.Close(); close(ended); group.Wait() })
	return s
}

// Addr is the value for the key smtp.
func (s *Server) Addr() string { return s.listener.Addr().String() }

// Route is the [notify] table of a node that writes to guardians through s.
func (s *Server) Route() notify.Config {
	return notify.Config{Mail: []string{"operator@example.org"}, SMTP: s.Addr(), MailGuardians: true}
}

// Refuse makes the server refuse every recipient, or stop that.
func (s *Server) Refuse(on bool) { s.change(func() { s.refuse = on }) }

// Hang makes the server fall silent after each recipient from now on.
func (s *Server) Hang() { s.change(func() { s.hang = true }) }

func (s *Server) change(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
	close(s.changed)
	s.changed = make(chan struct{})
}

// Letters returns those to an address that hold a text in their subject or body, in the order of their arrival.
func (s *Server) Letters(to, text string) (found []notify.Letter) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.letters[to] {
		if strings.Contains(l.Subject+"\n"+l.Body, text) {
			found = append(found, l)
		}
	}
	return found
}

// Await is Letters once there are at least n.
func (s *Server) Await(t testing.TB, to, text string, n int) []notify.Letter {
	t.Helper()
	if !s.until(func() bool { return len(s.Letters(to, text)) >= n }) {
		t.Fatalf("%s has not got %d letters with %q, but: %q", to, n, text, s.Letters(to, ""))
	}
	return s.Letters(to, text)
}

// AwaitFailures waits until n mails to an address were refused or left hanging.
func (s *Server) AwaitFailures(t testing.TB, to string, n int) {
	t.Helper()
	if !s.until(func() bool { s.mu.Lock(); defer s.mu.Unlock(); return s.failures[to] >= n }) {
		t.Fatalf("fewer than %d mails to %s have failed", n, to)
	}
}

// Codes waits for n letters with a code, and returns the codes.
func (s *Server) Codes(t testing.TB, to string, n int) (codes []string) {
	t.Helper()
	for _, l := range s.Await(t, to, "guardian mail --code ", n) {
		codes = append(codes, regexp.MustCompile(`\w{4}-\w{4}-\w{4}`).FindString(l.Subject))
	}
	return codes
}

func (s *Server) until(holds func() bool) bool {
	for limit := time.After(patience); ; {
		s.mu.Lock()
		changed := s.changed
		s.mu.Unlock()
		if holds() {
			return true
		}
		select {
		case <-changed:
		case <-limit:
			return false
		}
	}
}

func (s *Server) talk(conn net.Conn) {
	c, reply := textproto.NewConn(conn), "220 ready"
	if s.login != nil {
		var isAdmitted bool
		if c, isAdmitted = s.login.admit(conn); !isAdmitted {
			return
		}
		reply = "235 welcome"
	}
	var to string
	for c.PrintfLine("%s", reply) == nil {
		line, err := c.ReadLine()
		switch verb, rest, _ := strings.Cut(line, " "); {
		case err != nil:
			return
		case verb == "RCPT":
			to = strings.Trim(strings.TrimPrefix(rest, "TO:"), "<>")
			reply = s.judge(c, to)
		case verb == "DATA":
			reply = s.receive(c, to)
		case verb == "QUIT":
			reply = "221 bye"
		default:
			reply = "250 ok"
		}
	}
}

func (s *Server) judge(c *textproto.Conn, to string) (reply string) {
	var refuse, hang bool
	s.change(func() {
		if refuse, hang = s.refuse, s.hang; refuse || hang {
			s.failures[to]++
		}
	})
	if hang {
		io.Copy(io.Discard, c.R)
	}
	if refuse || hang {
		return "451 try again later"
	}
	return "250 ok"
}

func (s *Server) receive(c *textproto.Conn, to string) (reply string) {
	c.PrintfLine("354 go on")
	raw, cut := c.ReadDotBytes()
	m, err := mail.ReadMessage(bytes.NewReader(raw))
	if cut != nil || err != nil {
		return "554 malformed"
	}
	subject, _ := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	body, _ := io.ReadAll(quotedprintable.NewReader(m.Body))
	s.change(func() { s.letters[to] = append(s.letters[to], notify.Letter{Subject: subject, Body: string(body)}) })
	return "250 taken"
}
