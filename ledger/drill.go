package ledger

import (
	"cmp"
	"fmt"

	"holdfast/internal/ident"
)

// Limits on drill reports. A report has at most MaxSmall bytes.
const (
	MaxDrills       = 16  // in one report
	MaxDrillReports = 256 // of a vault, one for each device
)

// DrillResult says how a drill ended. A reader takes an unknown word for a failure.
type DrillResult string

// The results of a drill.
const (
	DrillPassed    DrillResult = "passed"
	DrillPlanned   DrillResult = "planned"   // it is scheduled and has not run yet
	DrillDismissed DrillResult = "dismissed" // it failed, and a user of the device ended the alarm

	DrillData       DrillResult = "data"       // a file, a folder or a snapshot could not be read
	DrillNetwork    DrillResult = "network"    // the members were out of reach
	DrillScratch    DrillResult = "scratch"    // the scratch folder could not be written
	DrillCommand    DrillResult = "command"    // the command on the restored files failed
	DrillShares     DrillResult = "shares"     // the guardians' shares did not give the key
	DrillUnfinished DrillResult = "unfinished" // the process was killed
	DrillError      DrillResult = "error"      // any other failure
)

// Failed reports whether the result is a reason for an alarm.
func (r DrillResult) Failed() bool {
	return r != DrillPassed && r != DrillPlanned && r != DrillDismissed
}

// DrillKind says what a drill tests. It names no path, host or command.
type DrillKind struct {
	Scope     int64 `cbor:"scope,omitempty"`     // keyed hash of the choice of snapshots; 0 for all sources
	Sample    int64 `cbor:"sample,omitempty"`    // files asked for; 0 for all
	Scratch   bool  `cbor:"scratch,omitempty"`   // the files are written to a folder
	Command   bool  `cbor:"command,omitempty"`   // a command checks that folder
	Check     int64 `cbor:"check,omitempty"`     // keyed hash of that command
	Guardians bool  `cbor:"guardians,omitempty"` // the key comes from guardians' shares
}

// Covers reports whether a drill of kind k tests all that one of the other kind does. A drill
// of all sources does not cover one of some: a tag or a path can choose an older snapshot.
func (k DrillKind) Covers(other DrillKind) bool {
	size := k.Sample == 0 || other.Sample != 0 && k.Sample >= other.Sample
	return k.Scope == other.Scope && size && (k.Scratch || !other.Scratch) && (k.Command || !other.Command) && (k.Guardians || !other.Guardians)
}

// Drill is the last drill of one kind.
type Drill struct {
	Kind     DrillKind   `cbor:"kind"`
	Result   DrillResult `cbor:"result"`
	Time     int64       `cbor:"time"`               // ms; when it ended, or was planned
	Took     int64       `cbor:"took,omitempty"`     // seconds
	Estimate int64       `cbor:"estimate,omitempty"` // seconds for restoring all of the scope; only if it passed
	Every    int64       `cbor:"every,omitempty"`    // seconds between drills; 0 if it is not scheduled
	Due      int64       `cbor:"due,omitempty"`      // ms; it is overdue after that; only with Every
}

// DrillReport is what one device says about its restore drills. It stands beside the lanes: no vote
// is cast on it, and no rule of votes or deletion reads it.
type DrillReport struct {
	V      int64           `cbor:"v"`
	Vault  ident.CID       `cbor:"vault"`
	By     ident.PublicKey `cbor:"by"`
	Number int64           `cbor:"number"` // from 1; orders a device's reports, whatever its clock says
	Drills []Drill         `cbor:"drills,omitempty"`

	cid ident.CID
}

// SignDrillReport signs r as a device.
func SignDrillReport(device ident.PrivateKey, r DrillReport) (ident.Signed, error) {
	r.V, r.By = version, device.Public()
	if err := r.validate(); err != nil {
		return ident.Signed{}, err
	}
	return sign(device, LabelDrill, r.Vault, MaxSmall, r)
}

// VerifyDrillReport checks that s is a report about a vault, signed by the key that it names.
// The caller checks that key with MayDrill.
func VerifyDrillReport(s ident.Signed, vault ident.CID) (DrillReport, error) {
	var r DrillReport
	if err := parse(LabelDrill, s.Object, MaxSmall, &r); err != nil {
		return DrillReport{}, err
	}
	if r.Vault != vault {
		return DrillReport{}, mismatch(LabelDrill, "vault %s", r.Vault)
	}
	if err := r.validate(); err != nil {
		return DrillReport{}, err
	}
	r.cid = s.CID()
	return verified(r, check(s, r.By, LabelDrill, vault))
}

// MayDrill returns ErrForbidden unless a device's reports count. An expired grant still counts,
// so that the alarm of a schedule outlives it.
//
// SPEC: It counts while its device is enrolled, not revoked, and may read.
func MayDrill(g Grant, enrolled, revoked bool) error {
	if !enrolled || revoked || !g.Rights.CanRead() {
		return fmt.Errorf("%s: %w: not an enrolled device that may read", LabelDrill, ErrForbidden)
	}
	return nil
}

// Newer reports whether r replaces another verified report of the same device.
//
// SPEC: Of two by one device, the greater number wins, then the greater CID.
func (r DrillReport) Newer(other DrillReport) bool {
	return cmp.Or(cmp.Compare(r.Number, other.Number), r.cid.Compare(other.cid)) > 0
}

func (r DrillReport) validate() error {
	if !structure(r.Vault) || r.Number < 1 || len(r.Drills) > MaxDrills {
		return invalid(LabelDrill, "vault, number or number of drills")
	}
	for i, d := range r.Drills {
		times := validTime(d.Time) && validTime(d.Due) && validSeconds(d.Took) && validSeconds(d.Estimate) && validSeconds(d.Every)
		if !times || (d.Every == 0) != (d.Due == 0) || d.Kind.Scope < 0 || d.Kind.Sample < 0 || d.Kind.Check < 0 || d.Result == "" || len(d.Result) > maxState {
			return invalid(LabelDrill, "drill %d", i+1)
		}
	}
	return nil
}
