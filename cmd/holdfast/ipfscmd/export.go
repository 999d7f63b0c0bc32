package ipfscmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/ipfs/go-cid"
	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/gateways"
	"holdfast/cmd/holdfast/outfile"
	"holdfast/cmd/holdfast/progress"
	"holdfast/gateway"
)

// writtenMessage is printed by export car --output, and by get --output of an IPFS file, at its end.
type writtenMessage struct {
	CID    string `json:"cid"`            // with the path, if one was given
	Output string `json:"output"`         // the file that was written
	Bytes  int64  `json:"bytes_restored"` // its size
}

func (writtenMessage) MessageType() string { return "summary" }

// ExportCommand returns holdfast export.
func ExportCommand(a *cli.App) *cobra.Command {
	var output string
	var overwrite bool
	car := &cobra.Command{
		Use: "car CID", Short: "write the IPFS blocks below a root as a CAR file", Args: cli.Exactly(1),
		Long:    "Writes a CAR of version 1, as ipfs dag export does. Nothing is written unless the DAG is complete.\nIt works on every machine that may read, with or without a gateway.",
		Example: "  holdfast export car bafybei... --output site.car\n  holdfast export car bafybei... | ipfs dag import",
		RunE: func(c *cobra.Command, args []string) error {
			root, err := parseRoot(args[0])
			if err != nil {
				return err
			}
			return exportCAR(c.Context(), destination{a, output, overwrite}, root)
		},
	}
	car.Flags().StringVarP(&output, "output", "o", "", outfile.Help+" (default: standard output)")
	outfile.AddOverwrite(car, &overwrite)
	a.LineFlags(car)
	c := &cobra.Command{
		Use: "export", Short: "write data of the vault in another program's format",
		Example: "  holdfast export car bafybei... --output site.car",
	}
	c.AddCommand(car)
	return cli.Group(c)
}

func exportCAR(ctx context.Context, to destination, root cid.Cid) error {
	if err := to.check(); err != nil {
		return err
	}
	cli.LimitMemory(gateways.SoftMemory())
	return gateways.With(ctx, to.a, false, func(client *gateway.Client) error {
		size, err := gateway.MeasureDAG().Do(ctx, client, root, gateway.Streams{})
		if err != nil {
			return err
		}
		return to.write(ctx, root.String(), size.Bytes, func(w io.Writer) error {
			_, err := gateway.ExportCAR().Do(ctx, client, root, gateway.Streams{Output: w})
			return err
		})
	})
}

// destination is a file, or standard output if its name is empty.
type destination struct {
	a         *cli.App
	file      string
	overwrite bool
}

func (d destination) check() error {
	a := d.a
	switch info, err := os.Stat(d.file); {
	case d.file == "" && a.JSON:
		return exit.Usagef("--json needs --output FILE: the data cannot share standard output with JSON lines")
	case d.file == "" && cli.Terminal(a.Out):
		return exit.Usagef("standard output is a terminal; use --output FILE, or redirect it to a file or a pipe")
	case err == nil && !info.Mode().IsRegular():
		return exit.WithHint(fmt.Errorf("%s is not a regular file", d.file), exit.Failed, "give --output the name of a file, or leave it out to write to standard output")
	}
	return nil
}

// write shows progress towards a size, which is 0 if it is not known.
func (d destination) write(ctx context.Context, what string, size int64, fill func(io.Writer) error) (err error) {
	a, written := d.a, &counter{}
	total := func() int64 { return max(size, min(size, 1)*written.Load()) } // a CAR is longer than its blocks
	bars := progress.Start(ctx, a, []progress.Stage{{Name: "fetch", Done: written.Load, Total: total}}, nil)
	counted := func(w io.Writer) error {
		buffered := bufio.NewWriterSize(io.MultiWriter(w, written), 128<<10)
		if err := fill(buffered); err != nil {
			return err
		}
		return buffered.Flush()
	}
	if d.file == "" {
		err = counted(a.Out)
	} else {
		err = outfile.File{App: a, Path: d.file, Overwrite: d.overwrite}.Write(size, counted)
	}
	bars.Close()
	if err != nil && d.file == "" && written.Load() > 0 {
		return errors.Join(errors.New("the output is incomplete"), err)
	}
	if err == nil {
		a.Record(writtenMessage{what, d.file, written.Load()})
	}
	return err
}
