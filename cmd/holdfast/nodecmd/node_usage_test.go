//go:build slow

package nodecmd

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"math"
	"regexp"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/ident"
	"holdfast/internal/prose"
	"holdfast/node"
	"holdfast/node/backupwatch"
)

func usageWith(t *testing.T, label string, asCSV bool) string {
	t.Helper()
	var out bytes.Buffer
	row := node.UsageRow{Vault: ident.SumDagCBOR(nil), Label: label, Average: 1023 << 10, Peak: math.MaxInt64}
	reports := func(yield func(node.UsageReport, error) bool) {
		yield(node.UsageReport{Month: 12*2027 + 3, Rows: []node.UsageRow{row}}, nil)
	}
	if err := printUsage(&cli.App{Out: &out, Err: &out}, reports, nil, asCSV); err != nil {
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

func TestUsageHasOlderVaultsBelowTheNewest(t *testing.T) {
	ids := []ident.CID{ident.SumDagCBOR([]byte{1}), ident.SumDagCBOR([]byte{2}), ident.SumDagCBOR([]byte{3})}
	for _, order := range [][3]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		day := time.Date(2027, 3, 5, 12, 0, 0, 0, time.Local)
		newest := backupwatch.Vault{ID: ids[order[0]].String(), LastBackup: day.AddDate(0, 0, 9)}
		older := backupwatch.Vault{ID: ids[order[1]].String(), LastBackup: day, Older: true}
		owner := &backupwatch.Participant{Vaults: []backupwatch.Vault{newest, older}}
		vaults := vaultRows{newest.ID: {Vault: newest, Owner: owner}, older.ID: {Vault: older, Owner: owner}}
		reports := func(yield func(node.UsageReport, error) bool) {
			yield(node.UsageReport{Month: 12*2027 + 3, Rows: []node.UsageRow{{Vault: ids[0]}, {Vault: ids[1]}, {Vault: ids[2]}}}, nil)
		}
		var out bytes.Buffer
		if err := printUsage(&cli.App{Out: &out, Err: &out}, reports, vaults, false); err != nil {
			t.Fatal(err)
		}
		want := fmt.Sprintf(`%[1]s .*\n%[2]s .*\n +older than %[1]s; its last backup is of 2027-03-05\n`, backupwatch.ShortID(newest.ID), backupwatch.ShortID(older.ID))
		if !regexp.MustCompile(want).Match(out.Bytes()) || strings.Count(out.String(), "older") != 1 {
			t.Errorf("%v:\n%s", order, &out)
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
