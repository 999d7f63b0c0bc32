package root

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/internal/typed"
	"holdfast/vault/local"
)

const oneDay = 24 * time.Hour

// The spellings of docs/reference/local-files.md, and others that release 1.3.0 accepted, with their meanings.
var (
	durationSpellings = map[string]time.Duration{
		"0": 0, "0s": 0, "250ms": 250 * time.Millisecond, "1.500s": 1500 * time.Millisecond, "90s": 90 * time.Second,
		"90min": 90 * time.Minute, "5 min": 5 * time.Minute, "1h30m": 90 * time.Minute, "1h 30m": 90 * time.Minute, "24h0m0s": oneDay,
		"+2H": 2 * time.Hour, "1.5d": 36 * time.Hour, "1,5 days": 36 * time.Hour, "2w": 14 * oneDay, "6mo": 186 * oneDay,
		"1y": 365 * oneDay, "2y5m7d": (730 + 155 + 7) * oneDay,
	}
	sizeSpellings = map[string]int64{
		"0": 0, "4000000": 4e6, "4000000B": 4e6, "500K": 500 << 10, "500k": 500 << 10, "500KB": 5e5, "500KiB": 500 << 10,
		"32m": 32 << 20, "32M": 32 << 20, "500GB": 5e11, "500G": 500 << 30, "500GiB": 500 << 30, "0,5 TB": 5e11, "1_500GB": 15e11,
	}
	rateSpellings = map[string]int64{"2MB/s": 2e6, "100Mbit": 12_500_000, "100 Mbps": 12_500_000}
	// Flags for how long a command waits or works also take all of Go's syntax.
	minuteSpellings = map[string]time.Duration{
		"6m": 6 * time.Minute, "5m3h": 185 * time.Minute, "1.500h": 90 * time.Minute, "1h.5m": time.Hour + 30*time.Second, "-0s": 0,
	}
	monthSpellings = map[string]time.Duration{"6m": 186 * oneDay, "5m3h": 155*oneDay + 3*time.Hour}

	refusedSpellings = map[string][]string{
		"duration": {"30", "-5h", "off", "1.500d", "5GB"},
		"size":     {"-1", "off", "1.500GB", "2,000 GB", "5d"},
		"rate":     {"-1", "off", "1.500GB", "2,000 GB", "5d"},
	}
)

// loneM says where "6m" is not minutes.
func loneM(path, flag string) typed.M {
	terms := []string{"retention", "cooling-off", "trash", "expiry-after", "strict-holds", "notice", "absent-after"}
	switch {
	case strings.HasPrefix(flag, "keep-within"):
		return typed.Months
	case slices.Contains(terms, flag), path+" "+flag == "operator certify for":
		return typed.Refused
	}
	return typed.Minutes
}

func eachCommand(c *cobra.Command, do func(*cobra.Command)) {
	do(c)
	for _, sub := range c.Commands() {
		eachCommand(sub, do)
	}
}

// eachFlag visits all flags of a new tree, hidden ones too, with what help calls their values.
func eachFlag(a *cli.App, do func(path, kind string, f *pflag.Flag)) {
	eachCommand(newRoot(a), func(c *cobra.Command) {
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			kind, _ := pflag.UnquoteUsage(f)
			do(cli.VerbPath(c), kind, f)
		})
	})
}

func TestEveryDurationFlag(t *testing.T) {
	check := func(spellings map[string]time.Duration, meanings ...typed.M) {
		for text, want := range spellings {
			eachFlag(&cli.App{}, func(path, kind string, f *pflag.Flag) {
				if kind != "duration" || !slices.Contains(meanings, loneM(path, f.Name)) {
					return
				}
				err := f.Value.Set(text)
				if got, _ := typed.ParseDuration(f.Value.String(), typed.Refused); err != nil || got != want {
					t.Errorf("%s --%s %q: %v, %v; want %v", path, f.Name, text, f.Value, err, want)
				}
			})
		}
	}
	check(durationSpellings, typed.Minutes, typed.Months, typed.Refused)
	check(minuteSpellings, typed.Minutes)
	check(monthSpellings, typed.Months)
	eachFlag(&cli.App{}, func(path, kind string, f *pflag.Flag) {
		isTerm := kind == "duration" && loneM(path, f.Name) == typed.Refused
		if isTerm && f.Value.Set("6m") == nil {
			t.Errorf("%s --%s takes 6m, which could be months or minutes", path, f.Name)
		}
	})
}

func TestEverySizeAndRateFlag(t *testing.T) {
	check := func(spellings map[string]int64, kinds ...string) {
		for text, want := range spellings {
			eachFlag(&cli.App{}, func(path, kind string, f *pflag.Flag) {
				if !slices.Contains(kinds, kind) {
					return
				}
				err := f.Value.Set(text)
				got, isKnown := bytesOf(f.Value)
				isWrong := isKnown && got != want
				if err != nil || isWrong {
					t.Errorf("%s --%s %q: %d, %v; want %d", path, f.Name, text, got, err, want)
				}
			})
		}
	}
	check(sizeSpellings, "size", "rate")
	check(rateSpellings, "rate")
}

// bytesOf returns what a flag has read. One that only calls a function keeps nothing.
func bytesOf(v pflag.Value) (n int64, isKnown bool) {
	switch v := v.(type) {
	case cli.ResticRate:
		return int64(*v.LineRate), true
	case *cli.LineRate:
		return int64(*v), true
	}
	n, _ = typed.ParseDiskRate(v.String())
	return n, v.Type() != "func"
}

func TestAmountFlagsRefuseTheSame(t *testing.T) {
	counts := map[string]int{}
	eachFlag(&cli.App{}, func(path, kind string, f *pflag.Flag) {
		counts[kind]++
		for _, text := range refusedSpellings[kind] {
			if f.Value.Set(text) == nil {
				t.Errorf("%s --%s takes %q", path, f.Name, text)
			}
		}
	})
	for kind := range refusedSpellings {
		if counts[kind] < 20 {
			t.Errorf("only %d flags take a %s", counts[kind], kind)
		}
	}
}

var (
	amountName    = regexp.MustCompile(`(^|-)(timeout|time|after|every|for|interval|age|size|quota|capacity|rate|bytes)$`)
	amountExample = regexp.MustCompile(`\b[0-9.]+([KMGT]i?B?|B|ms|s|m|min|h|d|w|mo|y)\b`)
)

// A flag that looks like an amount, by its name, its help or its default, is one that the tests above try.
func TestNoAmountFlagEscapes(t *testing.T) {
	// These take a date too, and pass the rest to the parsers of TestTimesTakeEveryDuration.
	times := strings.Fields("at as-of since until to older-than expires drop-after")
	others := strings.Fields("schedule read-data-subset quick") // a calendar, a part of the data, and a switch
	foreign := map[string]foreignFlags{}                        // their values are not used
	for _, g := range allForeignFlags() {
		g.define(new(pflag.FlagSet), foreign)
	}
	eachFlag(&cli.App{}, func(path, kind string, f *pflag.Flag) {
		_, isForeign := foreign[f.Name]
		isUnused := isForeign && f.Hidden
		isKnown := refusedSpellings[kind] != nil || slices.Contains(slices.Concat(times, others), f.Name)
		if isKnown || isUnused {
			return
		}
		if amountName.MatchString(f.Name) || amountExample.MatchString(f.Usage+" "+f.DefValue) {
			t.Errorf("%s --%s: define it with cli.SpanFlag, cli.TermFlag or cli.SizeFlag", path, f.Name)
		}
	})
}

func TestTimesTakeEveryDuration(t *testing.T) {
	now := time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)
	for text, want := range durationSpellings {
		end, noEnd := typed.ParseMoment(text, now)
		past, noPast := typed.ParsePast(text, now)
		isRight := end.Sub(now) == want && past.Unix() == now.Add(-want).Unix()
		if err := errors.Join(noEnd, noPast); err != nil || !isRight {
			t.Errorf("%q: until %v, since %v, %v", text, end, past, err)
		}
	}
}

// Where flags have always read a spelling differently, each keeps its meaning.
func TestRatesThatDiffer(t *testing.T) {
	eachFlag(&cli.App{}, func(path, kind string, f *pflag.Flag) {
		if kind == "rate" && (f.Value.Set("100Mb") == nil) != (f.Name == "repair-rate") {
			t.Errorf("%s --%s: 100Mb is bytes for a disk, and refused for a line", path, f.Name)
		}
	})
	a := &cli.App{}
	if err := errors.Join(a.Compat.Set("restic"), cli.ResticRate{LineRate: &a.Up, App: a}.Set("500")); err != nil || a.Up != 500<<10 {
		t.Errorf("restic's 500 KiB/s are %d: %v", a.Up, err)
	}
}

func TestGraceTakesTheSameSpellings(t *testing.T) {
	for text, want := range map[string]time.Duration{"off": 0, "250ms": 250 * time.Millisecond, "1m": time.Minute, "2 seconds": 2 * time.Second, "0,5min": 30 * time.Second} {
		t.Setenv(local.EnvGrace, text)
		if got, err := local.Grace(); err != nil || got != want {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}

func TestRefusedAmountNamesItsFlag(t *testing.T) {
	for line, want := range map[string]string{
		"repair --timeout soon":        `--timeout: not a duration: "soon"`,
		"repair --timeout soon --json": `"message":"--timeout: not a duration`,
		"node init --capacity lots":    `--capacity: not a size: "lots"`,
	} {
		if code, _, errs := runWithoutVault(t, line); code != 64 || !strings.Contains(errs, want) {
			t.Errorf("%s ends with %d: %s", line, code, errs)
		}
	}
}
