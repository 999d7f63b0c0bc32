package archtest

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const measuredPage = "docs/reference/measured.md"

// timing is a row of the table "Every feature". The last two cells are empty if no peer has the feature.
type timing struct{ task, own, peer, share string }

// sectionOf returns the text below a heading of the second level.
func sectionOf(t *testing.T, page, heading string) string {
	t.Helper()
	_, rest, found := strings.Cut(readFiles(t, ".md")[page], "\n## "+heading+"\n")
	if !found {
		t.Fatalf("%s has no section %q", page, heading)
	}
	section, _, _ := strings.Cut(rest, "\n## ")
	return section
}

// firstTable returns the cells of a text's first table, without its head.
func firstTable(t *testing.T, text string) (rows [][]string) {
	t.Helper()
	table := regexp.MustCompile(`(?m)^\|[-|]+\n((?:\|.*\n)+)`).FindStringSubmatch(text)
	if table == nil {
		t.Fatalf("there is no table in:\n%s", text)
	}
	for line := range strings.Lines(table[1]) {
		cells := strings.Split(line, "|")
		for i, cell := range cells {
			cells[i] = strings.Trim(cell, " *")
		}
		rows = append(rows, cells[1:len(cells)-1])
	}
	return rows
}

func timings(t *testing.T) (all []timing) {
	t.Helper()
	for _, cells := range firstTable(t, sectionOf(t, measuredPage, "Every feature")) {
		if len(cells) != 4 {
			t.Fatalf("%s: the row %q needs four cells", measuredPage, cells)
		}
		all = append(all, timing{cells[0], cells[1], cells[2], cells[3]})
	}
	return all
}

// figureIn returns the number at the end of a cell, such as "kopia 1.66" or "below 0.01".
func figureIn(t *testing.T, cell string) float64 {
	t.Helper()
	figure, err := strconv.ParseFloat(cell[strings.LastIndex(cell, " ")+1:], 64)
	if err != nil {
		t.Fatal(err)
	}
	return figure
}

func TestFiguresGiveTheirShares(t *testing.T) {
	const rounding = 0.005
	for _, row := range timings(t) {
		if row.peer == "" {
			continue
		}
		own := figureIn(t, row.own)
		peer := figureIn(t, row.peer)
		least := (own-rounding)/(peer+rounding) - rounding
		most := (own+rounding)/(peer-rounding) + rounding
		if share := figureIn(t, row.share); share < least || share > most {
			t.Errorf("%s: the share of %q is %.2f, and not %s", measuredPage, row.task, own/peer, row.share)
		}
	}
}

var statedMeans = regexp.MustCompile(`\*\*([\d.]+) of the fastest peer's time\*\* in (\d+) rows, and ([\d.]+) in the (\d+) aged`)

// means returns the mean and the number of rows as the page states them, and then the same for the aged rows.
func means(t *testing.T) []string {
	t.Helper()
	stated := statedMeans.FindStringSubmatch(sectionOf(t, measuredPage, "Every feature"))
	if stated == nil {
		t.Fatalf("%s has no sentence like %s", measuredPage, statedMeans)
	}
	return stated[1:]
}

func TestFiguresGiveTheirMeans(t *testing.T) {
	const tolerance = 0.02 // the shares are rounded, and the stated means are not made from those
	stated := means(t)
	for isAged, want := range map[bool][]string{false: stated[:2], true: stated[2:]} {
		var logs, count float64
		for _, row := range timings(t) {
			if row.peer != "" && strings.HasSuffix(row.task, ", aged") == isAged {
				logs += math.Log(figureIn(t, row.share))
				count++
			}
		}
		mean := math.Exp(logs / count)
		if math.Abs(mean-figureIn(t, want[0])) > tolerance || count != figureIn(t, want[1]) {
			t.Errorf("%s: the mean is %.2f in %v rows, and not %s in %s", measuredPage, mean, count, want[0], want[1])
		}
	}
}

// A row of the README has the name of a measured task, and may add its size in parentheses.
func TestFiguresOfTheReadmeAreMeasured(t *testing.T) {
	section := sectionOf(t, "README.md", "Speed")
	stated := means(t)
	for _, want := range []string{"**" + stated[0] + " of the fastest peer's time**", "[" + stated[1] + " tasks]"} {
		if !strings.Contains(section, want) {
			t.Errorf("the README must say %s", want)
		}
	}
	measured := timings(t)
	for _, cells := range firstTable(t, section) {
		task, _, _ := strings.Cut(cells[0], " (")
		i := slices.IndexFunc(measured, func(row timing) bool { return row.task == task })
		if i < 0 {
			t.Errorf("the README has the task %q, which %s lacks", task, measuredPage)
			continue
		}
		want := fmt.Sprintf("| %s | %s | %s |", cells[0], measured[i].own, measured[i].peer)
		if !strings.Contains(section, want) {
			t.Errorf("the README must have the row %s", want)
		}
	}
}
