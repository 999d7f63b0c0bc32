package column

import (
	"encoding/csv"
	"fmt"
	"slices"
	"strings"
)

const separators = ",;\t|"

// isBlank reports whether a line has only empty cells.
func isBlank(line string) bool { return strings.Trim(line, separators+`" `) == "" }

// mayBeHeader tells a title from a mistyped path, which must never be skipped.
func mayBeHeader(line string) bool {
	names := strings.NewReplacer("bucket/prefix/", "", "bucket/prefix", "")
	return !strings.ContainsAny(names.Replace(strings.ToLower(line)), `/\`)
}

// valueOf returns the one value of a line, and a warning if the line can be read in another way.
// A line that is a value as it stands is never split, because a part of a path may cover more than the path.
func (l List) valueOf(line string) (value, doubt string, err error) {
	if err = l.Check(line); err == nil {
		return line, l.doubtOf(line, line), nil
	}
	cells, values := l.bestSplit(line)
	switch {
	case len(values) == 0:
		return "", "", err
	case len(values) > 1:
		return "", "", fmt.Errorf("it has two cells, %.60q and %.60q; put each on a line of its own", values[0], values[1])
	case len(cells) > 1:
		return values[0], fmt.Sprintf("it has %d cells, and only %.100q is used", len(cells), values[0]), nil
	}
	return values[0], l.doubtOf(line, values[0]), nil
}

// bestSplit splits a line at the separator that gives a value and the fewest cells.
func (l List) bestSplit(line string) (cells, values []string) {
	for _, separator := range separators {
		all := filledCells(line, separator)
		valid := slices.DeleteFunc(slices.Clone(all), func(cell string) bool { return l.Check(cell) != nil })
		if len(valid) > 0 && (cells == nil || len(all) < len(cells)) {
			cells, values = all, valid
		}
		if len(cells) == 1 {
			break
		}
	}
	return cells, values
}

// doubtOf warns of a value that has a separator outside of quotes.
func (l List) doubtOf(line, value string) string {
	first, _, spaced := strings.Cut(value, " ")
	separated := strings.ContainsAny(value, separators) || spaced && l.Check(first) == nil
	if quoted := strings.HasPrefix(strings.TrimLeft(line, separators), `"`); quoted || !separated {
		return ""
	}
	return fmt.Sprintf("%.100q looks like two cells, but is read as one; split the line, or put it in quotes", value)
}

// filledCells returns none for a line that is not CSV with this separator.
func filledCells(line string, separator rune) (cells []string) {
	r := csv.NewReader(strings.NewReader(line))
	r.Comma = separator
	r.TrimLeadingSpace = true
	all, err := r.Read()
	if err != nil {
		return nil
	}
	for _, cell := range all {
		if cell = strings.TrimSpace(cell); cell != "" {
			cells = append(cells, cell)
		}
	}
	return cells
}
