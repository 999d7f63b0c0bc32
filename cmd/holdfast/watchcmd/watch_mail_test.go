//go:build slow

package watchcmd

import (
	"bufio"
	"context"
	"io"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/notify"
	"holdfast/vault/deletion/requests"
	"holdfast/vault/news"
)

// mailboxes is a mail server on loopback that has some mailboxes, and refuses mail for others.
type mailboxes struct {
	mu   sync.Mutex
	got  map[string]int // mails by mailbox
	addr string
}

func newMailboxes(t *testing.T, names ...string) *mailboxes {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	m := &mailboxes{got: map[string]int{}, addr: l.Addr().String()}
	for _, name := range names {
		m.got["RCPT TO:<"+name+">"] = 0
	}
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go m.serve(conn)
		}
	}()
	return m
}

func (m *mailboxes) serve(conn net.Conn) {
	defer conn.Close()
	in := bufio.NewScanner(conn)
	var to []string
	data := false
	io.WriteString(conn, "220 here\r\n")
	for in.Scan() {
		line, answer := in.Text(), "250 well"
		m.mu.Lock()
		_, known := m.got[line]
		switch {
		case data && line != ".":
			answer = ""
		case data:
			data = false
			for _, box := range to {
				m.got[box]++
			}
		case known:
			to = append(to, line)
		case strings.HasPrefix(line, "RCPT"):
			answer = "550 no such mailbox"
		case line == "DATA":
			data, answer = true, "354 go on"
		}
		m.mu.Unlock()
		if answer != "" {
			io.WriteString(conn, answer+"\r\n")
		}
	}
}

func (m *mailboxes) of(name string) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.got["RCPT TO:<"+name+">"]
}

// Somebody whose mailbox is gone keeps no news from the others, who get them once.
func TestMailForSomebodyWhoIsGone(t *testing.T) {
	const anna, ben, cleo = "anna@example.org", "ben@example.org", "cleo@example.org"
	server := newMailboxes(t, anna, cleo)
	w := &watcher{
		App: &cli.App{Out: io.Discard, Err: io.Discard}, tell: notify.Config{Mail: []string{anna, ben, cleo}, MailFrom: "holdfast@example.org", SMTP: server.addr},
		passed: news.SeenFile(filepath.Join(t.TempDir(), "passed")), now: time.Now,
		look: func(context.Context) (health.Facts, error) {
			return seeing([]news.News{{ID: "a", Kind: news.NewsVeto, Open: true, Case: &requests.Case{}}}, nil)
		},
	}
	for range 2 {
		if err := w.round(t.Context()); err == nil || !strings.Contains(err.Error(), "no such mailbox") {
			t.Errorf("ben is told: %v", err)
		}
		if server.of(anna) != 1 || server.of(cleo) != 1 {
			t.Errorf("anna has %d mails, cleo %d", server.of(anna), server.of(cleo))
		}
	}
}
