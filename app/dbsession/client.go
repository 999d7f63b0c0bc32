package dbsession

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"time"

	"holdfast/internal/notify"
	"holdfast/internal/system/shell"
)

const (
	// answerTime is how long a statement may take, with the client's start if it is the first.
	answerTime = 30 * time.Second
	// exitTime is how long a client may take to end after its input has.
	exitTime = 2 * time.Second

	maxAnswer     = 4 << 20 // bytes
	maxComplaints = 4 << 10 // bytes of standard error that are kept

	endOfAnswer = "holdfast-end-of-answer"
)

// client is a running psql or mysql. After an error it has ended.
type client struct {
	script     string
	command    *exec.Cmd
	kill       context.CancelFunc
	input      io.WriteCloser
	output     io.ReadCloser
	lines      *bufio.Scanner
	complaints complaints
	hasEnded   bool
}

// complaints keeps the end of a client's standard error. It is read only after the client has ended.
type complaints struct{ text []byte }

func (c *complaints) Write(p []byte) (int, error) {
	c.text = append(c.text, p...)
	c.text = c.text[max(0, len(c.text)-maxComplaints):]
	return len(p), nil
}

func startClient(ctx context.Context, script string) (*client, error) {
	ctx, kill := context.WithCancel(ctx)
	c := &client{script: script, command: shell.Command(ctx, script), kill: kill}
	if err := c.start(); err != nil {
		kill()
		return nil, fmt.Errorf("start the database's client: %w", err)
	}
	return c, nil
}

func (c *client) start() (err error) {
	c.command.Stdout = nil
	c.command.Stderr = &c.complaints
	c.command.WaitDelay = exitTime
	c.input, err = c.command.StdinPipe()
	if err != nil {
		return err
	}
	c.output, err = c.command.StdoutPipe()
	if err != nil {
		return err
	}
	c.lines = bufio.NewScanner(c.output)
	return c.command.Start()
}

// ask returns the lines that a statement prints. A second statement marks their end.
func (c *client) ask(ctx context.Context, sql string) ([]string, error) {
	if c.hasEnded {
		return nil, errors.New("the database's client has ended")
	}
	limited, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	stop := context.AfterFunc(limited, func() {
		c.kill()
		_ = c.output.Close() // a child of another user may outlive the kill
	})
	defer stop()

	// A client that has ended is noticed by its output.
	_, _ = fmt.Fprintf(c.input, "%s;\nselect '%s';\n", strings.TrimRight(sql, "; \n"), endOfAnswer)
	var lines []string
	for size := 0; size <= maxAnswer && c.lines.Scan(); size += len(c.lines.Bytes()) + 1 {
		if c.lines.Text() == endOfAnswer {
			return lines, nil
		}
		lines = append(lines, c.lines.Text())
	}
	isLate := limited.Err() != nil
	_ = c.close() // its complaints say more than its exit code
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case isLate:
		return nil, fmt.Errorf("the database has not answered within %v; psql needs -XqAt, mysql needs -NBn, and docker exec needs -i", answerTime)
	case len(c.complaints.text) == 0:
		return nil, errors.New("the database's client has ended without an answer; docker exec needs -i")
	}
	return nil, fmt.Errorf("the database's client has failed: %s", notify.LastLines(c.script, string(c.complaints.text)))
}

func (c *client) close() error {
	if c.hasEnded {
		return nil
	}
	c.hasEnded = true
	defer c.kill()
	_ = c.input.Close() // Wait reports how the client has taken that
	timer := time.AfterFunc(exitTime, c.kill)
	defer timer.Stop()
	return c.command.Wait()
}
