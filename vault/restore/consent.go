package restore

import (
	"context"

	"holdfast/snapshot/restorer"
	"holdfast/vault/catalog"
)

// This file holds the rule of when a restore that was given no Overwrite may replace changed files all the same: with
// Delete, or after the user has agreed.

// consent is what the passes over one snapshot may replace.
type consent struct {
	overwrite  restorer.Overwrite
	keepClosed bool // the user was asked about files, and not about permissions
	wholeSets  bool // nor about databases and repositories, which the default would all have updated
}

// unasked returns what the options alone allow.
func unasked(o restorer.Options) consent {
	if o.Overwrite == restorer.IfOutdated && o.Delete {
		return consent{overwrite: restorer.IfChanged}
	}
	return consent{o.Overwrite, o.KeepClosed, o.WholeSets}
}

// consentFor returns what is settled for a snapshot so far.
func (r *Run) consentFor(snap catalog.Snapshot, o restorer.Options) consent {
	if c, settled := r.consents[snap.Link.CID]; settled {
		return c
	}
	return unasked(o)
}

// consented returns the options of a pass with that consent.
func (r *Run) consented(p Pass) restorer.Options {
	c := r.consentFor(p.Snapshot, p.Options)
	p.Options.Overwrite, p.Options.KeepClosed = c.overwrite, c.keepClosed
	p.Options.WholeSets = c.wholeSets
	return p.Options
}

// settleConsent asks, once for each snapshot, if there are changed files and a user to ask.
func (r *Run) settleConsent(ctx context.Context, p Pass) error {
	o, id := p.Options, p.Snapshot.Link.CID
	_, settled := r.consents[id]
	isOpen := !settled && o.Overwrite == restorer.IfOutdated && !o.KeepOlder
	canAsk := r.cfg.Ask != nil && !o.DryRun
	if !isOpen || !canAsk || EmptyFolder(o.Target) {
		return nil
	}
	found, err := p.findChanged(ctx)
	switch {
	case err != nil:
		return err
	case found.Kept == 0:
		r.consents[id] = unasked(o)
		return nil
	case found.KeptSet: // a yes would leave the folder's newer files among the restored ones
		r.consents[id] = consent{overwrite: restorer.IfOutdated}
		return nil
	case !r.cfg.Ask(ctx, o.Target, found):
		r.consents[id] = consent{overwrite: restorer.IfOutdated}
		return context.Cause(ctx)
	}
	r.consents[id] = consent{overwrite: restorer.IfChanged, keepClosed: true, wholeSets: true}
	delete(r.inUse.checked, p.key()) // it has looked only at the files that were to be replaced without asking
	if err := r.findInUse(ctx, p); err != nil {
		return err
	}
	return r.refusal()
}

// findChanged makes a dry run. It reads the target's files only if there is a question to ask, which must then count
// all that a yes would replace.
func (p Pass) findChanged(ctx context.Context) (restorer.Summary, error) {
	verifies := !p.Options.NoVerify
	o := &p.Options
	o.DryRun, o.Delete, o.Verify, o.NoVerify = true, false, false, true
	o.Progress, o.Counters, o.Early, o.First = nil, nil, nil, nil
	found, err := p.run(ctx)
	if err != nil || found.Kept == 0 || !verifies {
		return found, err
	}
	o.NoVerify = false
	return p.run(ctx)
}
