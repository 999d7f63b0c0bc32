package statuscmd

import (
	"time"

	"holdfast/cmd/holdfast/cli"
	"holdfast/health"
	"holdfast/internal/remedy"
	"holdfast/placement/holdings"
	"holdfast/vault/status"
)

// copyJSON is an off-site copy, as this machine last saw it.
type copyJSON struct {
	Address     string    `json:"address"`               // of the copy
	Survives    bool      `json:"survives"`              // the loss of this machine
	Text        string    `json:"text"`                  // its state in words
	Complete    *cli.Time `json:"complete,omitzero"`     // it has every commit up to then
	LockedUntil *cli.Time `json:"locked_until,omitzero"` // root on this machine cannot destroy it before then
	Uncommitted bool      `json:"uncommitted"`           // it lacks writes to buckets from before complete, which were in no commit
}

func copiesJSON(all []holdings.Copy, now time.Time) (out []copyJSON) {
	for _, c := range all {
		out = append(out, copyJSON{
			c.Address, c.Cover() == holdings.Survives, health.CopyText(c, now), cli.TimeIfSet(c.Complete), cli.TimeIfSet(c.LockedUntil), c.Uncommitted,
		})
	}
	return out
}

func printCopies(a *cli.App, all []holdings.Copy, now time.Time) {
	for _, c := range all {
		a.PrintSentence("off-site: the copy at " + c.Place() + " " + health.CopyText(c, now))
	}
}

// recoverableFrom lists the addresses of the copies that have, or may have, data that the nodes have lost.
func recoverableFrom(st status.Status) (addresses []string) {
	for _, c := range st.Rescue.From {
		addresses = append(addresses, c.Address)
	}
	return addresses
}

// rescue is what the off-site copies would change about a loss.
type rescue struct {
	copies []holdings.Copy
	best   holdings.Copy
	helps  bool // data would be lost at the nodes, and the best copy would survive
	now    time.Time
}

func rescueOf(copies []holdings.Copy, loss status.Loss) rescue {
	best, helps := health.Fallback(copies, loss)
	return rescue{copies, best, helps, loss.After.Asked}
}

// whole reports whether a copy helps that has all that the vault has now.
func (r rescue) whole() bool { return r.helps && !r.best.Behind }

// verdict takes the place of the nodes' own, if a copy helps.
func (r rescue) verdict(a *cli.App) remedy.Remedy {
	asOf := "as of " + health.Moment(r.best.AsOf, r.now)
	if r.whole() {
		return remedy.Stepf("every byte would survive, but only in the off-site copy, %s; %v", asOf, r.next())
	}
	return remedy.Stepf("not safe: the off-site copy would survive, %s, and what was stored since then would be lost; next: %v", asOf, remedy.Command{"offsite", "run"})
}

// next has no friend's name as an argument, since an empty machine does not know it.
func (r rescue) next() remedy.Remedy {
	command := remedy.Command{"recover", "--phrase-file", "KIT"}
	if r.best.Name != "" {
		return remedy.Stepf("it comes back with: %v; the kit has that address of %s", command.With("--offsite", "ADDRESS"), r.best.Name)
	}
	return remedy.Stepf("it comes back with: %v", command.With("--offsite", r.best.Address))
}
