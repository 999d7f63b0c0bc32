package clitest

import (
	"bufio"
	"io"
	"net"
	"strings"
	"testing"
)

// MailServer takes one mail on loopback, and refuses it if told to.
func MailServer(t *testing.T) (addr string, got <-chan string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	mails := make(chan string, 1)
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		in, data := bufio.NewReader(conn), false
		var text strings.Builder
		io.WriteString(conn, "220 here\r\n")
		for {
			line, err := in.ReadString('\n')
			switch {
			case err != nil:
				return
			case data && line != ".\r\n":
				text.WriteString(line)
				continue
			case data:
				data = false
				mails <- text.String()
			case strings.HasPrefix(line, "DATA"):
				data = true
				io.WriteString(conn, "354 go on\r\n")
				continue
			}
			io.WriteString(conn, "250 well\r\n")
		}
	}()
	return l.Addr().String(), mails
}
