package textfile

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"holdfast/internal/system/atomicfile"
	"holdfast/internal/typed"
)

const (
	// maxLabel limits the value of a label. Thousands of paths, as from a list, would fill the collector's memory.
	maxLabel = 4096
	// maxFile limits a file that is read back.
	maxFile = 64 << 20
)

// Labels tell the series of one gauge apart. They are kept as written between the braces.
type Labels string

// Label returns one label. Its text may be anything. A long one is cut, and stays different from all others.
func Label(name, text string) Labels { return Labels("").With(name, text) }

// With adds a label.
func (l Labels) With(name, text string) Labels {
	if len(text) > maxLabel {
		text = fmt.Sprintf("%s... (%x)", text[:maxLabel], sha256.Sum256([]byte(text)))
	}
	return l.withWhole(name, strings.ToValidUTF8(text, "\uFFFD"))
}

func (l Labels) withWhole(name, text string) Labels {
	if l != "" {
		l += ","
	}
	return l + Labels(name+`="`+strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace(text)+`"`)
}

// File is the gauges of one file, by name. It cannot hold a series twice, which the collector would refuse.
type File map[string]gauge

type gauge struct {
	help   string
	series map[Labels]float64
}

// Set sets one series. The name and help are the program's own text, and are not escaped.
func (f File) Set(name, help string, labels Labels, value float64) {
	if _, ok := f[name]; !ok {
		f[name] = gauge{help, map[Labels]float64{}}
	}
	f[name].series[labels] = value
}

// Bool returns 1 for true and 0 for false.
func Bool(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

// Write replaces the file at path, whole or not at all. Unlike expfmt it writes no exponents, so that a
// shell script can compute with a timestamp.
func (f File) Write(path string) error {
	var out bytes.Buffer
	for _, name := range slices.Sorted(maps.Keys(f)) {
		g := f[name]
		fmt.Fprintf(&out, "# HELP %s %s\n# TYPE %s gauge\n", name, g.help, name)
		for _, labels := range slices.Sorted(maps.Keys(g.series)) {
			fmt.Fprintf(&out, "%s{%s} %s\n", name, labels, strconv.FormatFloat(g.series[labels], 'f', -1, 64))
		}
	}
	return atomicfile.WriteFile(path, out.Bytes(), 0o644)
}

// Read reads what Write has written, with the parser that the collector uses.
func Read(path string) (File, error) {
	text, err := typed.ReadFile(path, maxFile)
	if err != nil {
		return nil, err
	}
	parser := expfmt.NewTextParser(model.LegacyValidation)
	families, err := parser.TextToMetricFamilies(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	f := File{}
	for name, family := range families {
		for _, m := range family.GetMetric() {
			if m.GetGauge() == nil {
				return nil, fmt.Errorf("read %s: %s is not one of holdfast's gauges", path, name)
			}
			var labels Labels
			for _, l := range m.GetLabel() {
				labels = labels.withWhole(l.GetName(), l.GetValue())
			}
			f.Set(name, family.GetHelp(), labels, m.GetGauge().GetValue())
		}
	}
	return f, nil
}

// Update changes the file of an earlier run. It does nothing if there is none, or if change returns false.
func Update(path string, change func(File) bool) error {
	f, err := Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil || !change(f) {
		return err
	}
	return f.Write(path)
}

// Zero sets every series of some gauges to 0, and reports whether one was not.
func (f File) Zero(names ...string) (changed bool) {
	for _, name := range names {
		for labels, value := range f[name].series {
			f[name].series[labels], changed = 0, changed || value != 0
		}
	}
	return changed
}
