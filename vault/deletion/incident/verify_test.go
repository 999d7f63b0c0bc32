//go:build slow

package incident

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"holdfast/internal/ident"
	"holdfast/internal/wire"
	"holdfast/ledger"
)

// testdata/v1.html was exported by a device of a test network with four members. It must verify for
// ever, as must the JSON with this hash: never regenerate either.
const (
	fixtureVault = "bafyr4ibedbnxhsgc3ogie62lcbf6qzdi7gn2nfhplvarq5mdka7qlje4me"
	fixtureJSON  = "6ef17af62f3e41b780ad33c77b6c83109e8bc62e8601492946abfbd3af37d2b4"
)

func fixture(t testing.TB) (page []byte, vault ident.CID, r *Report) {
	t.Helper()
	page, err := os.ReadFile("testdata/v1.html")
	if err != nil {
		t.Fatal(err)
	}
	vault = must(ident.ParseCID(fixtureVault))
	if r, err = Verify(page, vault); err != nil {
		t.Fatal(err)
	}
	return page, vault, r
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func decode(t *testing.T, originals []byte) (e envelope, r record) {
	t.Helper()
	if err := wire.Decode(bytes.Clone(originals), &e); err != nil {
		t.Fatal(err)
	}
	if err := wire.Decode(bytes.Clone(e.Record), &r); err != nil {
		t.Fatal(err)
	}
	return e, r
}

func TestVersionOneVerifies(t *testing.T) {
	page, vault, r := fixture(t)
	line := must(r.JSON())
	if sum := ident.SumRaw(line).Hex(); sum != fixtureJSON {
		t.Errorf("the JSON has changed, so existing exports would not verify: %s", sum)
	}
	var indented bytes.Buffer
	if err := json.Indent(&indented, line, "", "\t"); err != nil {
		t.Fatal(err)
	}
	windows := []byte{0xff, 0xfe}
	for _, c := range bytes.ReplaceAll(page, []byte("\n"), []byte("\r\n")) {
		windows = append(windows, c, 0)
	}
	for _, file := range [][]byte{indented.Bytes(), windows} {
		if _, err := Verify(file, vault); err != nil {
			t.Error(err)
		}
	}
	var outcomes []string
	for _, k := range r.Requests {
		outcomes = append(outcomes, k.Outcome)
	}
	if want := []string{"vetoed", "released", "undone", "in_force", "void", "in_force", "undecided", "released"}; !slices.Equal(outcomes, want) {
		t.Errorf("outcomes %q", outcomes)
	}
	if active := regexp.MustCompile(`<script|src=|href=|[^\n -~]`).Find(page); active != nil || !bytes.Contains(page, []byte("&lt;script&gt;")) {
		t.Errorf("the page has %q, or lacks the hostile reason", active)
	}
	if _, err := Verify(page, ident.SumDagCBOR(nil)); !errors.Is(err, ErrFalse) {
		t.Errorf("for another vault: %v", err)
	}
}

func TestChangedTextFails(t *testing.T) {
	page, vault, r := fixture(t)
	line := must(r.JSON())
	for _, c := range []struct {
		file     []byte
		old, new string
	}{
		{page, "vetoed request", "approved request"},
		{page, "</style>", "tr:nth-child(8) { display: none }</style>"},
		{page, "</html>", "</html><p>Nothing was deleted."},
		{line, `"outcome":"vetoed"`, `"outcome":"released"`},
		{line, `{"v":1,`, `{"v":1,"events":[],`},
		{line, "}\n", "}{}"},
	} {
		if _, err := Verify([]byte(strings.Replace(string(c.file), c.old, c.new, 1)), vault); !errors.Is(err, ErrFalse) {
			t.Errorf("%s: %v", c.new, err)
		}
	}
}

// A forger has the program, and can derive a page that fits shortened originals.
func TestDroppedOriginalFails(t *testing.T) {
	_, vault, whole := fixture(t)
	for name, drop := range map[string]func(*envelope, *record){
		"veto":       func(_ *envelope, r *record) { r.Cases[0].Vetoes = nil },
		"request":    func(_ *envelope, r *record) { r.Cases = r.Cases[1:] },
		"revocation": func(_ *envelope, r *record) { r.Owner = r.Owner[:2] },
		"seal":       func(e *envelope, _ *record) { e.Seals = e.Seals[1:] },
		"sealer":     func(e *envelope, r *record) { e.Seals, r.Sealers = e.Seals[1:], r.Sealers[1:] },
	} {
		e, r := decode(t, whole.Originals)
		drop(&e, &r)
		e.Record = must(wire.Encode(r))
		if _, err := newReport(must(wire.Encode(e))); err == nil {
			t.Errorf("it verifies without a %s", name)
		}
	}
	_, r := decode(t, whole.Originals)
	r.Cases[0].Vetoes = nil
	if _, err := Verify(must(must(newReport(unsealed(r))).Page()), vault); !errors.Is(err, ErrUnsealed) {
		t.Errorf("without all seals: %v", err)
	}
}

func unsealed(r record) []byte {
	r.Sealers = nil
	return must(wire.Encode(envelope{V: version, Record: must(wire.Encode(r))}))
}

// Members countersign unread, so each original has to stand by itself.
func TestForgedOriginalFails(t *testing.T) {
	_, _, whole := fixture(t)
	last := func(p []byte) { p[len(p)-1] ^= 1 }
	for name, forge := range map[string]func(*record){
		"charter":              func(r *record) { r.Charter.Signature[0] ^= 1 },
		"succession":           func(r *record) { last(r.Successions[0].Cert) },
		"gap in the lane":      func(r *record) { r.Owner = r.Owner[1:] },
		"uncertified entry":    func(r *record) { r.Owner[0].Cert = nil },
		"entry as a snapshot":  func(r *record) { r.Snapshots[0] = r.Owner[0] },
		"grant":                func(r *record) { r.Grants[0].Signature[0] ^= 1 },
		"request":              func(r *record) { r.Cases[0].Request.Signature[0] ^= 1 },
		"successor":            func(r *record) { r.Cases[0].Successor = r.Charter },
		"veto as an approval":  func(r *record) { r.Cases[0].Approvals = r.Cases[0].Vetoes },
		"veto of another":      func(r *record) { r.Cases[1].Vetoes = r.Cases[0].Vetoes },
		"approval twice":       func(r *record) { r.Cases[0].Approvals = slices.Repeat(r.Cases[0].Approvals, 2) },
		"release":              func(r *record) { last(r.Releases[0].Cert) },
		"undo of another":      func(r *record) { r.Releases[0].Undo = r.Releases[1].Undo },
		"standing twice":       func(r *record) { r.Standings[0] = r.Standings[1] },
		"standing by a member": func(r *record) { r.Standings[0].Standing = r.Standings[1].Standing },
	} {
		_, r := decode(t, whole.Originals)
		forge(&r)
		if _, err := establish(unsealed(r)); err == nil {
			t.Errorf("%s: it verifies", name)
		}
	}
}

// One member's copy brings a guardian's veto in, but not what a stranger has signed.
func TestMergeWithALiar(t *testing.T) {
	_, vault, whole := fixture(t)
	_, r := decode(t, whole.Originals)
	chain := must(ledger.ParseChain(r.Charter, r.Successions))
	stranger, first := ident.NewPrivateKey([32]byte{1}), r.Cases[0]
	invented := must(ledger.SignRequest(stranger, ledger.Request{Vault: vault, Charter: vault, Kind: ledger.RequestRelease, Targets: []ident.CID{vault}, Clock: 1}))
	approval := must(ledger.SignOpinion(stranger, ledger.Approve, ledger.Opinion{Vault: vault, Charter: vault, Request: first.Request.CID(), Clock: 1}))
	lie := must(ledger.NewCase(ledger.Case{Request: invented}))
	spoiled := bytes.Clone(r.Releases[0].Cert)
	spoiled[len(spoiled)-1] ^= 1
	got, ends := merge(chain, nil, []shown{
		{cases: []ledger.Case{lie, lie, must(ledger.NewCase(ledger.Case{Request: first.Request, Approvals: []ident.Signed{approval}}))}, released: []ledger.Released{{Cert: spoiled}}},
		{cases: []ledger.Case{must(ledger.NewCase(ledger.Case{Request: first.Request, Vetoes: first.Vetoes}))}, released: []ledger.Released{{Cert: r.Releases[0].Cert}}},
	})
	if len(got.Cases) != 1 || len(got.Cases[0].Vetoes) != 1 || len(got.Cases[0].Approvals) != 0 || len(ends) != 1 {
		t.Fatalf("%d cases and %d releases, or the wrong opinions", len(got.Cases), len(ends))
	}
	if gaps := strings.Join(must(newReport(unsealed(got))).Gaps, " "); !strings.Contains(gaps, "was carried out, but is not in this document") {
		t.Errorf("a release without its request: %s", gaps)
	}
}

func FuzzVerify(f *testing.F) {
	page, vault, r := fixture(f)
	for _, seed := range []string{string(page), `{"originals":"oWF2AQ=="}`, originalsBegin + "oWF2Ag==", "{", ""} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		got, err := Verify(file, vault)
		if err == nil && got.Fingerprint != r.Fingerprint || err != nil && !errors.Is(err, ErrFalse) && !errors.Is(err, ErrNotExport) && !errors.Is(err, ErrUnsealed) {
			t.Errorf("another record verifies, or the error is of no known kind: %v", err)
		}
	})
}
