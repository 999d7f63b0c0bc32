package setupcmd

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/spf13/pflag"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/fromcopy"
	"holdfast/health"
	"holdfast/internal/remedy"
	"holdfast/offsite/destination"
	"holdfast/offsite/remote"
)

// The flags for an off-site copy.
const (
	offsiteFlag        = "offsite"
	offsiteKeyFlag     = "offsite-key-file"
	offsiteNoLocksFlag = "offsite-no-locks"
	offsiteLocksFlag   = "offsite-locks"
)

// offsiteFlags are passed on to holdfast offsite add.
type offsiteFlags struct {
	address, keyFile string
	line             string // of a friend; check takes it out of address
	noLocks          bool
	locks            bool // the consent that data which churns needs
	further          bool // a gateway's vault is meant to lie beside others
}

func (f *offsiteFlags) define(fl *pflag.FlagSet) {
	fl.StringVar(&f.address, offsiteFlag, "", "keep an off-site copy at this `address`: a friend's line or a file with it, a folder, or s3:https://HOST/BUCKET")
	fl.StringVar(&f.keyFile, offsiteKeyFlag, "", "`file` with that bucket's key (default: $"+remote.EnvAccessKey+" and $"+remote.EnvSecretKey+")")
	fl.BoolVar(&f.noLocks, offsiteNoLocksFlag, false, "accept an off-site copy without locks, which is safe from fire, and not from root")
}

// check comes before anything is made. It makes the paths absolute.
func (f *offsiteFlags) check(churns bool) error {
	if f.address == "" {
		if *f != (offsiteFlags{}) {
			return exit.Usagef("the flags of an off-site copy need --%s", offsiteFlag)
		}
		return nil
	}
	if f.address == "-" {
		return exit.Usagef("--%s: give the friend's line itself, or a file that has it", offsiteFlag)
	}
	address, line, err := fromcopy.ReadAddress(f.address, nil)
	if err != nil {
		return exit.BadValue(offsiteFlag, err)
	}
	if address.IsFriend() && f.keyFile != "" && f.keyFile != "-" {
		if line, err = fromcopy.LineFor(address, f.keyFile, nil); err != nil {
			return exit.BadValue(offsiteKeyFlag, err)
		}
	}
	f.line = cmp.Or(line.Text, f.line)
	if f.address = address.String(); f.keyFile != "-" {
		f.keyFile = cli.Absolute(f.keyFile)
	}
	switch {
	case f.locks && f.noLocks:
		return exit.Usagef("--%s and --%s exclude each other", offsiteLocksFlag, offsiteNoLocksFlag)
	case churns && address.IsBucket() && !f.locks && !f.noLocks:
		return exit.WithHint(errors.New("with --churn or without a retention, locks make the provider keep and bill all that was ever written for up to 90 days, and that cannot be undone"),
			exit.Usage, "add --"+offsiteLocksFlag+" to agree, or --"+offsiteNoLocksFlag)
	}
	return nil
}

// isAmong reports whether the copy was added before, and so has had its consent.
func (f offsiteFlags) isAmong(known []destination.Record) bool {
	address, err := remote.ParseAddress(f.address)
	return err == nil && slices.ContainsFunc(known, func(r destination.Record) bool { return r.Address.SamePlace(address) })
}

func (f offsiteFlags) options() fromcopy.AddOptions {
	return fromcopy.AddOptions{Address: cmp.Or(f.line, f.address), KeyFile: f.keyFile, NoLocks: f.noLocks}
}

// addCopy does the work of holdfast offsite add, which asks its own questions.
func (s *session) addCopy(ctx context.Context, o fromcopy.AddOptions) error {
	a := s.ForStep(s.plan.Name)
	defer s.LendInput(a)()
	o.TypedKey = s.typedKey
	o.Yes = o.Yes || s.yes
	return s.work.AddCopy(ctx, a, o)
}

// offsiteStep adds the copy that was asked for, or offers one where a single machine has all the data.
func (s *installer) offsiteStep(ctx context.Context) {
	switch {
	case s.session.offsite.address != "":
		if err := s.session.addCopy(ctx, s.session.offsite.options()); err != nil {
			s.session.failed("offsite", "The off-site copy is NOT complete", err, curesOf(err)...)
		} else {
			s.session.step("offsite", stateDone, "The off-site copy follows each backup.")
		}
	case s.plan.OnStore() && s.plan.Own.Listen == "" && !destination.Any(s.plan.Home, s.plan.Name):
		s.session.todo("offsite", s.session.Sprintf("Fire or ransomware here would end all backups. Add an off-site copy. One friend can keep it, with %v. For a bucket or a disk:",
			remedy.Command{"offsite", "keep", "DIR", "--offer", "SIZE"}), health.HintOffsite().String())
	}
}

// curesOf words the remedies of a failure, one for each line.
func curesOf(err error) (lines []string) {
	for _, r := range exit.PlanOf(err).Ordered() {
		lines = append(lines, r.String())
	}
	return lines
}
