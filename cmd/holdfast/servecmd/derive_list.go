package servecmd

import (
	"encoding/csv"
	"io"
	"os"
	"strings"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/column"
	"holdfast/cmd/holdfast/exit"
	"holdfast/s3key"
)

// deriveList reads the list twice, so that one bad line gives no key at all, and no key is held in memory.
func deriveList(a *cli.App, d *deriver, path string) (err error) {
	in := a.In
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return exit.BadValue("prefixes", err)
		}
		defer file.Close()
		in = file
	}
	list := column.List{
		Check: func(place string) error { _, _, err := s3key.Split(place); return err },
		Warn:  func(line int, text string) { a.Warn("--prefixes: line %d: %s", line, text) },
	}
	source := column.NewReplay(in)
	defer source.Close()
	if err := list.Each(source, func(_ int, place string) error { _, err := d.derive(place); return err }); err != nil {
		return exit.BadValue("prefixes", err)
	}
	list.Warn = nil
	a.Buffered(func() { err = printDerived(a, d, list, source.Again()) })
	return err
}

func printDerived(a *cli.App, d *deriver, list column.List, r io.Reader) error {
	a.Annotatef("prefix,access_key_id,secret_access_key\n")
	var line strings.Builder
	w := csv.NewWriter(&line)
	return list.Each(r, func(_ int, place string) error {
		m, err := d.derive(place)
		switch {
		case err != nil:
		default:
			a.Report(m, func() {
				line.Reset()
				err = w.WriteAll([][]string{{m.Prefix, m.ID, m.Secret}})
				a.Printf("%s\n", strings.TrimSuffix(line.String(), "\n"))
			})
		}
		return err
	})
}
