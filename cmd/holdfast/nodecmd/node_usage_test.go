//go:build slow

package nodecmd

import (
	"bytes"
	"encoding/csv"
	"math"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/node"
)

func usageWith(t *testing.T, label string, asCSV bool) string {
	t.Helper()
	var out bytes.Buffer
	row := node.UsageRow{Vault: ident.SumDagCBOR(nil), Label: label, Average: 1023 << 10, Peak: math.MaxInt64}
	reports := func(yield func(node.UsageReport, error) bool) {
		yield(node.UsageReport{Month: 12*2027 + 3, Rows: []node.UsageRow{row}}, nil)
	}
	if err := printUsage(&cli.App{Out: &out, Err: &out}, reports, asCSV); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestUsageLabelsStayText(t *testing.T) {
	for label, want := range map[string]string{
		"": "", "bakery": "bakery", `Smith, "Jo"`: `Smith, "Jo"`, "Bäckerei": "Bäckerei", "書店": "書店",
		"=1+1": "'=1+1", "+A": "'+A", "-A": "'-A", "@A": "'@A", "  =A": "'  =A", "＝A": "'＝A", "\t=A": `'\t=A`, "a\n=A": `a\n=A`,
		"007": "'007", "1e5": "'1e5", "March 5": "'March 5", "TRUE": "'TRUE", "#N/A": "'#N/A", "a; =A": "a;' =A",
	} {
		text, marked := strings.CutPrefix(usageWith(t, label, true), "\uFEFF")
		got, err := csv.NewReader(strings.NewReader(text)).ReadAll()
		if err != nil || len(got) != 2 || got[1][0] != "'2027-03" || got[1][2] != want || marked != (len(label) > len([]rune(label))) {
			t.Errorf("%q: %q, %v", label, got, err)
		}
	}
}

func TestUsageTableFits(t *testing.T) {
	for _, label := range []string{"", "bakery", strings.Repeat("x", 15), strings.Repeat("x", 16), strings.Repeat("書", 30), "e\u0301", "\x1b[2J\r\n\u202e"} {
		lines := strings.Split(usageWith(t, label, false), "\n")
		for _, line := range lines[1:4] {
			if columns := prose.Columns(line); columns != 80 || len(lines) != 5 || strings.ContainsAny(line, "\x1b\r\u202e") {
				t.Errorf("%d columns: %q", columns, line)
			}
		}
	}
}
