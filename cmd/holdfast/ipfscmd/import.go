package ipfscmd

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/cmd/holdfast/progress"
	"holdfast/gateway"
	"holdfast/gateway/ipfs"
	"holdfast/internal/remedy"
)

// maxName is the Pinning Service API's limit, in characters.
const maxName = 255

// importedMessage is printed by import car at its end.
type importedMessage struct {
	Blocks      int64 `json:"blocks"`       // in the CAR
	Bytes       int64 `json:"bytes"`        // of those blocks
	BlocksAdded int64 `json:"blocks_added"` // that the vault did not have
	BytesAdded  int64 `json:"bytes_added"`  // of the added blocks
}

func (importedMessage) MessageType() string { return "summary" }

// WithCAR adds car to the command import.
func WithCAR(a *cli.App, parent *cobra.Command) *cobra.Command {
	var name string
	var repair bool
	c := &cobra.Command{
		Use: "car FILE|-", Short: "import the IPFS blocks of a CAR file, and pin its roots", Args: cli.Exactly(1),
		Long: "Reads a CAR of version 1 or 2, checks every block against its CID, and pins each root whose DAG is\n" +
			"complete. The CIDs stay the same. The same command continues after an interruption.\n\n" +
			"Exit codes: 0 all roots are pinned; 1 a DAG is incomplete or unsupported; 23 the CAR is truncated,\n" +
			"or a block does not match its hash, and nothing is pinned; 64 the file is not a CAR.",
		Example: "  holdfast import car site.car\n  ipfs dag export bafybei... | holdfast import car - --name site",
		RunE:    func(c *cobra.Command, args []string) error { return importCAR(c.Context(), a, args[0], name, repair) },
	}
	c.Flags().StringVar(&name, "name", "", "name of the pins (default: the file's name)")
	c.Flags().BoolVar(&repair, "repair", false, "also store the blocks again that the vault has, to replace lost ones")
	a.LineFlags(c)
	parent.Short, parent.Example = "move another program's snapshots or IPFS blocks into the vault", parent.Example+"\n  holdfast import car site.car"
	parent.AddCommand(c)
	return parent
}

func importCAR(ctx context.Context, a *cli.App, path, name string, repair bool) error {
	if name == "" && path != "-" {
		name = filepath.Base(path)
	}
	if name = strings.ToValidUTF8(name, "\uFFFD"); utf8.RuneCountInString(name) > maxName {
		return exit.Usagef("--name may have %d characters", maxName)
	}
	car, size, err := openCAR(ctx, a, path)
	if err != nil {
		return err
	}
	defer car.Close()
	task := gateway.ImportCAR()
	if repair {
		task = gateway.RepairCAR()
	}
	cli.LimitMemory(gateways.SoftMemory())
	return gateways.With(ctx, a, true, func(client *gateway.Client) error {
		var read counter
		bars := progress.Start(ctx, a, []progress.Stage{{Name: "read", Done: read.Load, Total: func() int64 { return size }}}, nil)
		done, err := task.Do(ctx, client, name, gateway.Streams{Input: io.TeeReader(car, &read)})
		bars.Close()
		printImported(a, done, err == nil)
		return a.Written(err, remedy.Stepf("the roots are pinned; %v lists them", remedy.Command{"ipfs", "pins"}))
	})
}

// openCAR returns a size of 0 if it is not known.
func openCAR(ctx context.Context, a *cli.App, path string) (car io.ReadCloser, size int64, err error) {
	if path == "-" && cli.Terminal(a.In) {
		return nil, 0, exit.Usagef("standard input is a terminal; name a CAR file, or send one through a pipe")
	} else if path == "-" {
		return interruptible(ctx, a.In), 0, nil
	}
	info, err := os.Stat(path) // before it is opened: a pipe without a writer would block
	if err != nil {
		return nil, 0, exit.Unreadable(err)
	}
	if !info.Mode().IsRegular() {
		return nil, 0, exit.Usagef("%s is not a regular file; give - to read a CAR from standard input", path)
	}
	f, err := os.Open(path)
	return f, info.Size(), exit.Unreadable(err)
}

// interruptible returns a reader that ends with ctx. A read of r that is still waiting ends with the program.
func interruptible(ctx context.Context, r io.Reader) io.ReadCloser {
	from, to := io.Pipe()
	stop := context.AfterFunc(ctx, func() { to.CloseWithError(ctx.Err()) })
	go func() {
		defer stop()
		_, err := io.Copy(to, r)
		to.CloseWithError(err)
	}()
	return from
}

func printImported(a *cli.App, done gateway.Imported, whole bool) {
	for _, p := range done.Pins {
		a.Reportf(messageOf(p), "pinned %s (%s)\n", p.Root, sizeText(ipfs.Size{Blocks: p.Blocks, Bytes: p.Bytes}))
	}
	if whole {
		a.Record(importedMessage{done.Read.Blocks, done.Read.Bytes, done.Added.Blocks, done.Added.Bytes})
		a.Say("new in the vault: %s", sizeText(done.Added))
	}
}

// counter counts the bytes that are written to it.
type counter struct{ atomic.Int64 }

func (c *counter) Write(p []byte) (int, error) {
	c.Add(int64(len(p)))
	return len(p), nil
}
