package labcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/snapshot"
	"holdfast/testnet"
)

const (
	demoNodes = 8
	demoVault = "shop"

	cleanUpLimit = 30 * time.Second
)

func DemoCommand(a *cli.App, disposable Disposable) *cobra.Command {
	var s3, platform bool
	var listen string
	var size platformSize
	c := &cobra.Command{
		Use: "demo [PATH]", Short: "demonstrate backup, failures and recovery on this machine", Args: cli.Between(0, 1),
		Long: "Starts 8 nodes of 8 operators as real processes. One dies, and the others replace it. The demo\n" +
			"backs up PATH (default: the Go toolchain's source, or sample files where Go is not installed).\n" +
			"An administrator with the recovery kit then tries to delete everything, two nodes are wiped\n" +
			"during a restore, two more are killed, and the owner's machine and recovery kit are destroyed.\n" +
			"Two of three guardians recover the vault on a new machine, and every file is compared. The demo\n" +
			"takes about a minute, uses only this machine, and leaves no processes or files behind.\n\n" +
			"With --s3 it starts 4 nodes, a vault and an S3 endpoint instead, prints what a client needs, and\n" +
			"runs until Ctrl-C.\n\n" +
			"With --platform it plays the worst day of a platform that stores its merchants' files in one bucket.\n" +
			"One merchant is brought back alone, an employee destroys all he can, and the trustees recover it.",
		Example: "  holdfast demo\n  holdfast demo ~/Documents\n  holdfast demo --s3\n  holdfast demo --platform --merchants 100 --objects 5000",
		RunE: func(c *cobra.Command, args []string) error {
			if s3 && len(args) > 0 || !s3 && listen != "" {
				return exit.Usagef("--s3 takes no PATH, and --listen is only for --s3")
			}
			if err := size.check(c, platform, s3 || len(args) > 0); err != nil {
				return err
			}
			signal.Ignore(syscall.SIGPIPE) // whoever reads along may go; the demo cleans up
			ctx, stop := cli.UntilOrphaned(c.Context())
			defer stop()
			if s3 {
				return demoS3(ctx, a, disposable, listen)
			} else if platform {
				return demoPlatform(ctx, a, size)
			}
			source, err := demoSource(args)
			if err != nil {
				return err
			}
			return demo(ctx, a, source)
		},
	}
	c.Flags().BoolVar(&s3, "s3", false, "run an S3 endpoint on a test network, until Ctrl-C")
	c.Flags().StringVar(&listen, "listen", "", "with --s3: loopback `address` of the endpoint (default: 127.0.0.1:9000, or any port if that is taken)")
	c.Flags().BoolVar(&platform, "platform", false, "play the worst day of a platform with many merchants")
	size.flags(c)
	return c
}

// demoSource is the tree that is backed up. It is empty if the demo has to make one.
func demoSource(args []string) (string, error) {
	if len(args) == 0 {
		return goSource(), nil
	}
	paths, err := snapshot.AbsolutePaths(args)
	if err != nil {
		return "", err
	}
	if _, err := os.Lstat(paths[0]); err != nil {
		return "", exit.WithHint(err, exit.Usage, "name an existing file or folder")
	}
	return paths[0], nil
}

// goSource returns the folder with the Go toolchain's source, or "".
func goSource() string {
	out, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return ""
	}
	dir, _ := filepath.EvalSymlinks(filepath.Join(strings.TrimSpace(string(out)), "src"))
	return dir
}

// story is one run of the demo.
type story struct {
	*cli.App
	dir     string
	source  string
	network *testnet.Network
	vaultID string
	step    int
	began   time.Time
	timings []timing
}

// chapter is a numbered step of a story.
type chapter struct {
	title string
	do    func(context.Context) error
}

type timing struct {
	what string
	took time.Duration
}

func demo(ctx context.Context, a *cli.App, source string) (err error) {
	dir, err := os.MkdirTemp("", "holdfast-demo-")
	if err != nil {
		return fmt.Errorf("make demo folder: %w", err)
	}
	s := &story{App: a, dir: dir, source: source, began: time.Now()}
	defer func() { err = errors.Join(err, s.cleanUp()) }()
	if source == "" {
		s.source = filepath.Join(dir, "shop")
		if err := writeSample(s.source); err != nil {
			return fmt.Errorf("make sample files: %w", err)
		}
	}
	for _, part := range []chapter{
		{"start 8 nodes of 8 operators, each a process with its own disk folder", s.start},
		{"three people make guardians' keys, each on a machine of their own", s.makeGuardians},
		{"make a vault; the recovery kit goes on paper, a share of it to each guardian", s.create},
		{"a founder dies, and a newcomer takes its place without the owner", s.replaceFounder},
		{"back up " + s.source, s.backUp},
		{"an administrator with the recovery kit tries to delete everything", s.rogue},
		{"wipe the disks of 2 nodes while a restore runs", s.restoreUnderFire},
		{"kill 2 more operators: half of all disks are gone", s.killTwo},
		{"throw the owner's machine away, and burn the paper", s.loseMachine},
		{"recover with two of the three guardians on an empty machine", s.recoverWithGuardians},
		{"restore everything on that machine", s.restoreAll},
		{"compare every file", s.compareAll},
	} {
		if err := s.run(ctx, part.title, part.do); err != nil {
			return err
		}
	}
	s.finish()
	return nil
}

func (s *story) run(ctx context.Context, title string, do func(context.Context) error) error {
	s.step++
	s.Reportf(demoStepMessage{s.step, title}, "%d. %s\n", s.step, title)
	start := time.Now()
	if err := do(ctx); err != nil {
		if ctx.Err() != nil {
			return exit.InterruptedError{Err: ctx.Err()}
		}
		return fmt.Errorf("%s: %w", title, err)
	}
	took := time.Since(start)
	s.timings = append(s.timings, timing{title, took})
	s.note("took %s", prose.FormatSpan(took))
	return nil
}

// note prints what a step found.
func (s *story) note(format string, args ...any) {
	s.Reportf(demoNoteMessage{s.step, fmt.Sprintf(format, args...)}, "   "+format+"\n", args...)
}

func (s *story) finish() {
	total := time.Since(s.began)
	s.Reportf(demoSummaryMessage{SecondsElapsed: total.Seconds(), Steps: s.step, Identical: true},
		"\nhalf of the operators, the owner's machine and the kit were lost, and an administrator tried to delete everything; every byte is back (%s)\n", prose.FormatSpan(total))
}

// cleanUp ends the nodes and removes the folder, also after an interruption.
func (s *story) cleanUp() error {
	ctx, cancel := context.WithTimeout(context.Background(), cleanUpLimit)
	defer cancel()
	var err error
	if s.network != nil {
		err = s.network.Down(ctx)
	}
	return errors.Join(err, testnet.RemoveAll(s.dir))
}
