package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"holdfast/internal/format/prose"
	"holdfast/node/settings"
	"holdfast/p2p"
)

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
	var rate settings.Rate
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
