package root

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/clitest"
	"holdfast/cmd/holdfast/guardiancmd"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/cmd/holdfast/nodecmd"
	"holdfast/cmd/holdfast/releasecmd"
	"holdfast/cmd/holdfast/restoring"
	"holdfast/cmd/holdfast/snaps"
	"holdfast/cmd/holdfast/statuscmd"
	"holdfast/cmd/holdfast/vaultcmd"
	"holdfast/cmd/holdfast/watchcmd"
	"holdfast/erasure"
	"holdfast/health"
	"holdfast/internal/ident"
	"holdfast/ledger"
	"holdfast/node"
	"holdfast/node/drain"
	"holdfast/p2p"
	"holdfast/p2p/ledgerrpc"
	"holdfast/p2p/rpc"
	"holdfast/p2p/shardrpc"
	"holdfast/vault/drillbook"
)

// foreign are the structures in which text of other machines arrives, and what is read of
// it. A structure with text that is missing here fails TestEveryForeignTextIsHarmless.
func foreign() []any {
	return []any{
		ledger.Case{}, ledger.Charter{}, ledger.Entry{}, ledger.Grant{}, ledger.Guardian{}, ledger.HintMember{}, ledger.HolderReport{},
		ledger.Holding{}, ledger.JoinRequest{}, ledger.Member{}, ledger.NodeCertificate{}, ledger.NodeRecord{}, ledger.NodeRequest{},
		ledger.Drill{}, ledger.Obstacle{}, ledger.Reason{}, ledger.Request{}, ledger.SegmentsError{}, ledger.Server{}, ledger.Step{},
		p2p.DialBack{}, p2p.Node{}, p2p.PortReported{}, p2p.Listing{}, p2p.Way{},
		ledgerrpc.HeadError{}, ledgerrpc.Request{}, rpc.PeerError{}, rpc.Refusal{}, rpc.Row{}, shardrpc.Info{},
		node.Status{}, node.Finding{}, drain.StopReport{}, drain.Receipt{}, drain.Status{},
	}
}

// own are structures with text that only this machine writes, or with bytes in a string that is never shown.
var own = map[string]bool{"p2p.Config": true, "p2p.Host": true, "rpc.Exchange": true, "rpc.Gate": true, "rpc.Turns": true, "ledger.Summaries": true}

// Every string that comes from others leaves harmless: by itself, within its structure,
// in an error, in JSON, and in the log.
func TestEveryForeignTextIsHarmless(t *testing.T) {
	listed := make(map[string]bool)
	for _, v := range foreign() {
		kind := reflect.TypeOf(v)
		listed[kind.String()] = true
		for _, arg := range append(texts(filled(kind, 0)), filled(kind, 0).Interface()) {
			for _, asJSON := range []bool{false, true} {
				sayEverywhere(t, kind.String(), arg, asJSON)
			}
		}
	}
	for _, dir := range []string{"ledger", "p2p", "p2p/rpc", "p2p/shardrpc", "p2p/ledgerrpc"} {
		for _, name := range withText(t, "../../../"+dir) {
			if !listed[name] && !own[name] {
				t.Errorf("%s holds text and stands in neither list of this test", name)
			}
		}
	}
}

func sayEverywhere(t *testing.T, what string, arg any, asJSON bool) {
	t.Helper()
	a, out, stderr := clitest.New()
	a.JSON = asJSON
	if asJSON {
		a.Emit(manMessage{fmt.Sprintf("%v", arg)})
	} else {
		a.Printf("%v %q %-3v %+v\n", arg, arg, arg, arg)
	}
	a.Say("%v", arg)
	a.Warn("%v", arg)
	a.Fail(fmt.Errorf("read it: %w", fmt.Errorf("%v", arg)))
	log, err := nodecmd.Logger(a, "info")
	if err != nil {
		t.Fatal(err)
	}
	log.Info("said", "value", arg)
	clitest.Harmless(t, what, out)
	clitest.Harmless(t, what, stderr)
}

// screens are what a command shows of others' words, with everything in them hostile.
func screens() map[string]any {
	return map[string]any{
		"vault create":     vaultcmd.ShowPlan,
		"vault created":    vaultcmd.Created,
		"guardians":        guarding.PrintGuardians,
		"guardians' words": guardiancmd.PrintGuardianList,
		"shares":           guarding.PrintShares,
		"release list":     releasecmd.PrintCases,
		"release show":     releasecmd.ShowCase,
		"who has spoken":   statuscmd.PrintHeard,
		"status":           statuscmd.PrintHolders,
		"audits":           statuscmd.PrintAudit,
		"check":            statuscmd.PrintCheck,
		"bad shards":       statuscmd.PrintBad,
		"evidence":         (*cli.App).PrintEvidence,
		"drill":            watchcmd.PrintDrill,
		"drills":           func(a *cli.App, e drillbook.Entry) { a.PrintSentence(health.OfDrill(e, time.Time{}).String()) },
		"what if":          statuscmd.PrintLoss,
		"devices":          vaultcmd.PrintDevice,
		"snapshots":        snaps.PrintSnapshot,
		"failures":         restoring.PrintFailures,
		"node status":      nodecmd.PrintNode,
		"node standing":    nodecmd.PrintStanding,
		"can-stop":         nodecmd.PrintCanStop,
		"doctor":           nodecmd.PrintFindings,
		"volumes":          nodecmd.ShowVolumes,
		"certificate":      nodecmd.Certified,
		"a change":         vaultcmd.ReportChange,
		"law":              (*cli.App).SayLaw,
	}
}

func TestScreensAreHarmless(t *testing.T) {
	for name, screen := range screens() {
		for _, asJSON := range []bool{false, true} {
			a, out, stderr := clitest.New()
			a.JSON = asJSON
			f := reflect.ValueOf(screen)
			args := []reflect.Value{reflect.ValueOf(a)}
			for i := 1; i < f.Type().NumIn(); i++ {
				args = append(args, filled(f.Type().In(i), 0))
			}
			f.Call(args)
			if !asJSON && out.Len()+stderr.Len() == 0 {
				t.Errorf("%s prints nothing", name)
			}
			clitest.Harmless(t, name, out)
			clitest.Harmless(t, name, stderr)
		}
	}
}

// filled makes a value with hostile text wherever there is room for text.
func filled(kind reflect.Type, depth int) reflect.Value {
	v := reflect.New(kind).Elem()
	switch known := v.Addr().Interface().(type) {
	case *error:
		*known = errors.New(clitest.Hostile)
	case *time.Time:
		*known = time.Unix(1e9, 0)
	case *ident.CID:
		*known = ident.SumRaw([]byte("test"))
	case *erasure.Code:
		*known = erasure.Code{K: 4, N: 8}
	default:
		fill(v, depth)
	}
	return v
}

func fill(v reflect.Value, depth int) {
	if depth > 6 {
		return
	}
	switch v.Kind() {
	case reflect.String:
		v.SetString(clitest.Hostile)
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		v.SetInt(1)
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		v.SetUint(1)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		v.Elem().Set(filled(v.Type().Elem(), depth+1))
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			v.SetBytes([]byte(clitest.Hostile))
			return
		}
		v.Set(reflect.Append(v, filled(v.Type().Elem(), depth+1), filled(v.Type().Elem(), depth+1)))
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(filled(v.Type().Key(), depth+1), filled(v.Type().Elem(), depth+1))
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				v.Field(i).Set(filled(v.Type().Field(i).Type, depth+1))
			}
		}
	}
}

// texts returns every text inside v.
func texts(v reflect.Value) (out []any) {
	switch v.Kind() {
	case reflect.String:
		return []any{v.Interface()}
	case reflect.Slice:
		if v.Type().Elem().Kind() != reflect.Uint8 && v.Len() > 0 {
			return texts(v.Index(0))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).IsExported() {
				out = append(out, texts(v.Field(i))...)
			}
		}
	}
	return out
}

// withText returns the exported structures of a package that have a field with text.
func withText(t *testing.T, dir string) (out []string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil || len(files) == 0 {
		t.Fatal(dir, err)
	}
	text, structs := map[string]bool{"string": true, "error": true}, map[string]*ast.StructType{}
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(parsed, func(n ast.Node) bool {
			if spec, ok := n.(*ast.TypeSpec); ok {
				if of, ok := spec.Type.(*ast.Ident); ok && of.Name == "string" {
					text[spec.Name.Name] = true
				}
				if s, ok := spec.Type.(*ast.StructType); ok && spec.Name.IsExported() {
					structs[parsed.Name.Name+"."+spec.Name.Name] = s
				}
			}
			return true
		})
	}
	for name, s := range structs {
		if holds(s, text) {
			out = append(out, name)
		}
	}
	return out
}

func holds(s *ast.StructType, text map[string]bool) (found bool) {
	for _, field := range s.Fields.List {
		ast.Inspect(field.Type, func(n ast.Node) bool {
			if id, ok := n.(*ast.Ident); ok && text[id.Name] {
				found = true
			}
			_, isFunc := n.(*ast.FuncType)
			return !isFunc
		})
	}
	return found
}
