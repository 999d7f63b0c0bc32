package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/prose"
	"holdfast/internal/typed"
	"holdfast/node/nodeconfig"
	"holdfast/p2p"
)

// Amount is the value of a flag for a size, a rate or a duration. It checks the text at once, and keeps it as it was
// typed, so that messages can quote it. An empty text stands for a flag that is not given.
type Amount struct {
	text *string
	kind string
	read func(string) (int64, error)
}

// Type is what help calls the value.
func (v Amount) Type() string { return v.kind }

func (v Amount) String() string { return *v.text }

// Set reads what was typed.
func (v Amount) Set(text string) error {
	if _, err := v.read(text); err != nil && text != "" {
		return err
	}
	*v.text = text
	return nil
}

// SizeFlag adds a flag whose text is for ParseSize.
func SizeFlag(fl *pflag.FlagSet, p *string, name, value, usage string) {
	*p = value
	fl.Var(Amount{p, "size", func(text string) (int64, error) {
		n, err := typed.ParseSize(text)
		return int64(n), err
	}}, name, usage)
}

// TermFlag adds a flag for how long something lasts, whose text is for ParseSpan: a lone "m" is refused.
func TermFlag(fl *pflag.FlagSet, p *string, name, value, usage string) {
	*p = value
	fl.Var(Amount{p, "duration", func(text string) (int64, error) {
		d, err := typed.ParseDuration(text, typed.Refused)
		return int64(d), err
	}}, name, usage)
}

// DiskRateFlag adds a flag whose text is for typed.ParseDiskRate.
func DiskRateFlag(fl *pflag.FlagSet, p *string, name, value, usage string) {
	*p = value
	fl.Var(Amount{p, "rate", typed.ParseDiskRate}, name, usage)
}

// FlagError makes the flag library's error one of usage. The library stops at a refused value, so a later --json is
// read here. A refused size or duration is quoted only once.
func (a *App) FlagError(err error) error {
	var invalid *pflag.InvalidValueError
	if !errors.As(err, &invalid) {
		return exit.UsageError(err)
	}
	if at := slices.Index(a.Args, "--json"); at >= 0 && !slices.Contains(a.Args[:at], "--") {
		a.JSON = true
	}
	if errors.Is(err, typed.ErrSize) || errors.Is(err, typed.ErrDuration) {
		return exit.BadValue(invalid.GetFlag().Name, errors.New(invalid.Unwrap().Error()))
	}
	return exit.UsageError(err)
}

// ResticRate is a LineRate whose bare numbers are KiB with --compat restic.
type ResticRate struct {
	*LineRate
	App *App
}

// Set reads what was typed.
func (r ResticRate) Set(text string) error {
	if r.App.LikeRestic() && text != "" && strings.Trim(text, "0123456789") == "" {
		text += "KiB"
	}
	return r.LineRate.Set(text)
}

// LineRate is a flag for what a command may send or receive in a second.
type LineRate int64

// Type is what help calls the value.
func (r *LineRate) Type() string { return "rate" }

func (r LineRate) String() string {
	if r == 0 {
		return ""
	}
	return prose.FormatSize(int64(r)) + "/s"
}

// Set reads what was typed, as node.toml has it.
func (r *LineRate) Set(text string) error {
	var rate nodeconfig.Rate
	if err := rate.UnmarshalText([]byte(text)); err != nil {
		return err
	}
	if rate != 0 && rate < p2p.LeastRate {
		return fmt.Errorf("%q is too low: at least %s/s, or 0 for no limit", text, prose.FormatSize(p2p.LeastRate))
	}
	*r = LineRate(rate)
	return nil
}

// LineFlags lets a command leave some of the line to others.
func (a *App) LineFlags(c *cobra.Command) {
	c.Flags().Var(ResticRate{&a.Up, a}, "limit-upload", "upload limit per second, such as 2MB or 10Mbit (default: no limit)")
	c.Flags().Var(ResticRate{&a.Down, a}, "limit-download", "download limit per second, such as 2MB or 10Mbit (default: no limit)")
}
