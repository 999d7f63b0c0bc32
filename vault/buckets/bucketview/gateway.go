package bucketview

import (
	"errors"
	"io/fs"
	"slices"
	"time"

	"holdfast/internal/concern"
	"holdfast/internal/remedy"
	"holdfast/internal/system/atomicfile"
	"holdfast/internal/system/linkguard"
	"holdfast/internal/system/shell"
	"holdfast/internal/typed"
	"holdfast/vault/buckets/commits"
	"holdfast/vault/local"
)

// What only the gateway that writes can know.
const (
	GatewayFull        concern.Kind = "gateway_full"        // it refuses uploads for lack of space
	GatewayQuota       concern.Kind = "gateway_quota"       // a bucket's quota has refused uploads
	GatewayUnwritable  concern.Kind = "gateway_unwritable"  // it refuses writes for another reason
	GatewayReplaced    concern.Kind = "gateway_replaced"    // another gateway has taken over
	GatewayChanged     concern.Kind = "gateway_changed"     // the writer of a pair has changed without a clean stop
	GatewayKeys        concern.Kind = "gateway_keys"        // a gateway of a pair has no access keys, or others than the writer
	GatewayUncommitted concern.Kind = "gateway_uncommitted" // its commits fail or wait
	GatewayHolds       concern.Kind = "gateway_holds"       // locked versions lack their holds
	GatewayLongPast    concern.Kind = "gateway_long_past"   // this month's first state lacks its hold
	GatewayExpiry      concern.Kind = "gateway_expiry"      // compaction or automatic expiry fails
	GatewayLifecycle   concern.Kind = "gateway_lifecycle"   // lifecycle rules are not applied
	GatewayCollect     concern.Kind = "gateway_collect"     // unused IPFS blocks are not removed
	GatewayUploads     concern.Kind = "gateway_uploads"     // old unfinished uploads take space
	GatewayPublic      concern.Kind = "gateway_public"      // ACLs make objects public, and no policy does

	GatewayDeviceQuota concern.Kind = "gateway_device_quota" // its device has used most of its quota

	// GatewayLost says that the nodes have lost data. It ends without a message to the routes.
	GatewayLost concern.Kind = "gateway_lost"
	// GatewayIdle says that no gateway has tried to make holds. Only other commands can find that.
	GatewayIdle concern.Kind = "gateway_idle"
)

// GatewayKinds lists the kinds that GatewayConcerns returns.
func GatewayKinds() []concern.Kind {
	return []concern.Kind{
		GatewayFull, GatewayUnwritable, GatewayReplaced, GatewayUncommitted, GatewayHolds, GatewayExpiry, GatewayLifecycle, GatewayCollect,
		GatewayLost, GatewayQuota, GatewayChanged, GatewayKeys, GatewayLongPast, GatewayUploads, GatewayPublic, GatewayDeviceQuota,
	}
}

const (
	mostReport = 1 << 20
	mostUnheld = 48 * time.Hour // twice the time between two rounds of upkeep
)

// GatewayReport is what a gateway leaves for other commands on its machine, and for its own next start. A concern
// stands until a gateway has checked it again: a restart mends nothing.
type GatewayReport struct {
	Concerns []concern.Concern `json:"concerns"`
	Stopped  bool              `json:"stopped"`
	Unheld   time.Time         `json:"unheld,omitzero"` // since when locked versions wait for their first holds
	Lost     []Lost            `json:"lost,omitempty"`
}

// Lost is a concern of the kind GatewayLost.
type Lost struct {
	concern.Concern
	What  string    `json:"what"` // writes or objects
	Until time.Time `json:"until"`
	// Reads has one failed read of each lost segment. Without any, or with a zero one, only time ends the alarm.
	Reads []commits.Read `json:"reads,omitempty"`
}

func reportFile(h local.Home, name string) atomicfile.JSONFile {
	return atomicfile.JSONFile{Path: h.GatewayReportFile(name), Limit: mostReport}
}

// ReadGatewayReport returns an empty report if there is none.
func ReadGatewayReport(h local.Home, name string) (GatewayReport, error) {
	return atomicfile.LoadJSON[GatewayReport](reportFile(h, name))
}

// Save replaces the report. One with nothing to say leaves no file.
func (r GatewayReport) Save(h local.Home, name string) error {
	if len(r.Concerns)+len(r.Lost) == 0 && r.Unheld.IsZero() {
		if err := linkguard.Remove(h.GatewayReportFile(name)); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	return atomicfile.SaveJSON(reportFile(h, name), r)
}

// GatewayConcerns returns what the gateway on this machine has last reported. It uses no network.
func GatewayConcerns(h local.Home, name string, now time.Time) ([]concern.Concern, error) {
	r, err := ReadGatewayReport(h, name)
	if r.Stopped {
		r.Concerns = slices.DeleteFunc(r.Concerns, func(c concern.Concern) bool { return c.Kind == GatewayChanged || c.Kind == GatewayPublic })
	}
	for i, c := range r.Concerns {
		if r.Stopped {
			r.Concerns[i] = r.Concerns[i].With(remedy.Stepf("start the gateway, which has stopped since, with %v", remedy.Command{"serve", "s3"}),
				remedy.Stepf("%v%s", c.Plan(), ifGone(h, name)).When("if that is not enough"))
		}
	}
	for _, l := range r.Lost {
		if !now.After(l.Until) {
			r.Concerns = append(r.Concerns, l.Concern)
		}
	}
	return r.Concerns, err
}

// IdleGateway returns a concern if the gateway of a profile has left locked versions without holds for too long.
// It does not count once the State is TakenFrom that profile's device.
func IdleGateway(h local.Home, name string, now time.Time) ([]concern.Concern, error) {
	r, err := ReadGatewayReport(h, name)
	explained := slices.ContainsFunc(r.Concerns, func(c concern.Concern) bool {
		return c.Kind == GatewayHolds || c.Kind == GatewayUnwritable
	})
	if r.Unheld.IsZero() || now.Sub(r.Unheld) <= mostUnheld || explained {
		return nil, err
	}
	return []concern.Concern{concern.Concern{
		Kind: GatewayIdle, Severity: concern.Warning,
		Subject: "locked objects have waited since " + typed.FormatTime(r.Unheld) + " for the gateway to make their holds at the nodes",
	}.With(remedy.Stepf("start or restart the gateway with %v, and leave it running%s", remedy.Command{"serve", "s3"}, ifGone(h, name)))}, nil
}

func ifGone(h local.Home, name string) string {
	return "; if this machine no longer serves the vault, delete " + shell.Quote(h.GatewayReportFile(name))
}
