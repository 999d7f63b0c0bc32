package releasecmd

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/snapshot/retention"
)

// KeepFlags binds the keep rules, which a job has in its table keep.
func KeepFlags(k cli.KeyFlags, f *deleting.ForgetFlags) {
	p := &f.Policy
	k.Value((*keepCount)(&p.Last), "keep.last")
	k.Value((*deleting.KeepSpan)(&p.Within), "keep.within")
	for _, r := range p.Periods() {
		k.Value((*keepCount)(r.Count), "keep."+r.Name)
		k.Value((*deleting.KeepSpan)(r.Within), "keep.within-"+r.Name)
	}
	k.Value(&keepGrouping{by: &p.By}, "keep.group-by")
	k.List(&f.Tags, "keep.tag")
	k.Bool(&f.Hold, "keep.hold", false)
}

// givenValues is the value of a flag that notes the different texts which it is given.
type givenValues struct {
	pflag.Value
	texts []string
}

// Set reads what was typed.
func (g *givenValues) Set(text string) error {
	if !slices.Contains(g.texts, text) {
		g.texts = append(g.texts, text)
	}
	return g.Value.Set(text)
}

// watchRepeatedRules returns a function that warns of each count or duration that was given several values.
func watchRepeatedRules(a *cli.App, fl *pflag.FlagSet) (warn func()) {
	given := map[string]*givenValues{}
	fl.VisitAll(func(f *pflag.Flag) {
		if strings.HasPrefix(f.Name, "keep-") && f.Name != "keep-tag" {
			given[f.Name] = &givenValues{Value: f.Value}
			f.Value = given[f.Name]
		}
	})
	return func() {
		fl.Visit(func(f *pflag.Flag) {
			if g := given[f.Name]; g != nil && len(g.texts) > 1 {
				a.Warn("--%s is given as %s; the value that keeps most applies", f.Name, strings.Join(g.texts, " and "))
			}
		})
	}
}

// keepCount is a number of periods, or retention.All. Repeated, it takes the count that keeps more.
type keepCount int

// Type is what help calls the value.
func (n *keepCount) Type() string { return "int" }

func (n *keepCount) String() string { return strconv.Itoa(int(*n)) }

// Set reads what was typed.
func (n *keepCount) Set(text string) error {
	if text == "unlimited" {
		text = strconv.Itoa(retention.All)
	}
	count, err := strconv.ParseInt(text, 0, 0)         // see cli.StrictValues
	if least := min(*n, keepCount(count)); least < 0 { // all, or a count that is refused later
		*n = least
	} else {
		*n = max(*n, keepCount(count))
	}
	return err
}

// keepGrouping is the flag --group-by. Repeated, it adds to the list: dropping a word would delete more.
type keepGrouping struct {
	by   *retention.Grouping
	text string
}

// Type is what help calls the value.
func (g *keepGrouping) Type() string { return "list" }

func (g *keepGrouping) String() string { return g.text }

// Set reads what was typed.
func (g *keepGrouping) Set(text string) (err error) {
	g.text += text + ","
	*g.by, err = retention.ParseGrouping(g.text)
	return err
}
