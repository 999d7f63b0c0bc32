package releasecmd

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/deleting"
	"holdfast/snapshot/retention"
)

// periodRule is the part of a policy that is about hours, days or longer periods.
type periodRule struct {
	name, letter, period string
	count                *int
	within               *time.Duration
}

func periodRules(p *retention.Policy) []periodRule {
	return []periodRule{
		{"hourly", "H", "hour", &p.Hourly, &p.WithinHourly},
		{"daily", "d", "day", &p.Daily, &p.WithinDaily},
		{"weekly", "w", "week", &p.Weekly, &p.WithinWeekly},
		{"monthly", "m", "month", &p.Monthly, &p.WithinMonthly},
		{"yearly", "y", "year", &p.Yearly, &p.WithinYearly},
	}
}

// KeepFlags are the flags that count periods, and --group-by.
func KeepFlags(fl *pflag.FlagSet, p *retention.Policy) {
	fl.VarP((*keepCount)(&p.Last), "keep-last", "l", "keep the last N snapshots; unlimited or -1 keeps all, in every --keep flag that takes a count")
	fl.Var((*deleting.KeepSpan)(&p.Within), "keep-within", "keep snapshots made within this duration before the newest one: 30d, 6m (months), 2y5m7d")
	for _, r := range periodRules(p) {
		fl.VarP((*keepCount)(r.count), "keep-"+r.name, r.letter, "keep the newest of each of the last N "+r.period+"s that have one")
		fl.Var((*deleting.KeepSpan)(r.within), "keep-within-"+r.name, "keep the newest of each "+r.period+" within this time before the newest snapshot")
	}
	fl.VarP(&keepGrouping{by: &p.By}, "group-by", "g", "apply the keep rules separately by host, paths or tags; '' for none; devices always stay apart (default host,paths)")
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
