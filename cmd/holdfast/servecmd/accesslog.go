package servecmd

import (
	"cmp"
	"fmt"
	"os"
	"sync"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/gateway/s3"
	"holdfast/internal/prose"
	"holdfast/internal/system/linkguard"
)

// maxLogged limits each foreign text in a line. It is that of an object's key.
const maxLogged = 1024

// accessMessage is printed by serve s3 with --access-log for each request, on standard error or into the file.
type accessMessage struct {
	Time      cli.Time `json:"time,omitzero"`            // of its start
	ID        string   `json:"id"`                       // as in x-amz-request-id
	Remote    string   `json:"remote"`                   // the client's address
	User      string   `json:"user,omitempty"`           // the name of the access key
	DerivedID string   `json:"derived_key_id,omitempty"` // of a key that was derived from that one
	Method    string   `json:"method"`                   // of HTTP
	Operation string   `json:"operation"`                // of S3, such as GetObject
	Bucket    string   `json:"bucket,omitempty"`
	Key       string   `json:"key,omitempty"`     // of the object
	Status    int      `json:"status"`            // of HTTP
	Code      string   `json:"code,omitempty"`    // S3's error code
	Received  int64    `json:"bytes_received"`    // from the client
	Sent      int64    `json:"bytes_sent"`        // to the client
	Seconds   float64  `json:"seconds"`           // that the request took
	Aborted   bool     `json:"aborted,omitempty"` // the response was cut off
	Cause     string   `json:"cause,omitempty"`   // of a status from 500 on, or of an abort
}

func (accessMessage) MessageType() string { return "s3_access" }

func accessOf(r s3.Record) accessMessage {
	m := accessMessage{
		Time: cli.Time(r.Start), ID: r.ID, Remote: r.Remote, User: r.User, DerivedID: r.DerivedID,
		Method: prose.Cut(r.Method, 16), Operation: r.Operation,
		Bucket: prose.Cut(r.Bucket, maxLogged), Key: prose.Cut(r.Key, maxLogged), Status: r.Status, Code: r.Code,
		Received: r.Received, Sent: r.Sent, Seconds: r.Duration.Seconds(), Aborted: r.Aborted,
	}
	if r.Err != nil {
		m.Cause = prose.Cut(r.Err.Error(), maxLogged)
	}
	return m
}

// line has the client's own words only in quotes, so that they cannot pass for other fields.
func (m accessMessage) line() string {
	user := cmp.Or(m.User, "-") + prose.Mark(m.DerivedID != "", ":") + m.DerivedID
	text := fmt.Sprintf("%s %s %s %s %s %q %d %s %d %d %.3f", time.Time(m.Time).UTC().Format("2006-01-02T15:04:05.000Z"), m.ID, m.Remote, user,
		m.Operation, m.Bucket+prose.Mark(m.Key != "", "/")+m.Key, m.Status, cmp.Or(m.Code, prose.Mark(m.Aborted, "aborted"), "-"), m.Received, m.Sent, m.Seconds)
	if m.Cause != "" {
		text += fmt.Sprintf(" %q", m.Cause)
	}
	return text
}

// accessLog writes a line for each request. A file that was renamed or removed is made again.
type accessLog struct {
	a    *cli.App
	path string // - for standard error

	mu      sync.Mutex
	file    *os.File
	info    os.FileInfo // of file
	failing bool
}

func (l *accessLog) open() error {
	if l.path == "-" {
		return nil
	}
	if err := l.reopen(); err != nil {
		return exit.WithHint(fmt.Errorf("open access log: %w", err), exit.Usage, "give --access-log a file that this user can write")
	}
	return nil
}

func (l *accessLog) reopen() error {
	f, err := linkguard.OpenFile(l.path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	l.close()
	l.file = f
	l.info, _ = f.Stat() // without it the file is opened for each line
	return nil
}

func (l *accessLog) write(r s3.Record) {
	m := accessOf(r)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.path == "-" {
		l.a.ReportErr(m, func() { l.a.Tell(m.line()) })
		return
	}
	err := l.append(m)
	if err != nil && !l.failing {
		l.a.Warn("requests are served but not logged: %v", err)
	}
	l.failing = err != nil
}

func (l *accessLog) append(m accessMessage) error {
	if now, missing := os.Stat(l.path); missing != nil || !os.SameFile(now, l.info) {
		if err := l.reopen(); err != nil {
			return err
		}
	}
	if l.a.JSON {
		return cli.WriteMessage(l.file, m)
	}
	return cli.Writef(l.file, "%s\n", m.line())
}

func (l *accessLog) close() {
	if l.file != nil {
		_ = l.file.Close() // each write has reported its own failure
	}
}
