package s3

import (
	"net/http"
	"time"

	"holdfast/bucket"
	"holdfast/bucket/accesskeys"
)

const (
	lockMode  = lockPrefix + "Mode"
	lockUntil = lockPrefix + "Retain-Until-Date"
	lockHold  = lockPrefix + "Legal-Hold"
)

func modeNames() [3]string {
	return [...]string{bucket.Governance: "GOVERNANCE", bucket.Compliance: "COMPLIANCE"}
}

func holdNames() [3]string { return [...]string{bucket.HoldOff: "OFF", bucket.HoldOn: "ON"} }

type retention struct{ Mode, RetainUntilDate string }

type legalHold struct{ Status string }

type lockConfiguration struct {
	ObjectLockEnabled string
	Rule              *struct {
		DefaultRetention struct {
			Mode        string
			Days, Years *int
		}
	}
}

// parseRetention returns the zero Lock if both fields are empty. Invalid makes the error for a wrong spelling.
func (c *call) parseRetention(r retention, invalid func(string, ...any) error) (l bucket.Lock, err error) {
	if r == (retention{}) {
		return l, nil
	}
	l.Mode = named[bucket.Mode](modeNames(), r.Mode)
	l.Until, err = time.Parse(time.RFC3339, r.RetainUntilDate)
	if l.Mode == bucket.NoMode || err != nil {
		return l, invalid("A retention needs the mode GOVERNANCE or COMPLIANCE, and a date such as 2030-01-01T00:00:00Z.")
	}
	if l.Until = l.Until.Truncate(time.Millisecond); !l.Until.After(c.config.Now()) {
		return l, invalidArgument("The retain until date must be in the future.")
	}
	return l, nil
}

func (c *call) headerLock() (bucket.Lock, error) {
	l, err := c.parseRetention(retention{c.header(lockMode), c.header(lockUntil)}, invalidArgument)
	if l.Hold = named[bucket.Hold](holdNames(), c.header(lockHold)); l.Hold == bucket.NoHold && c.header(lockHold) != "" {
		err = invalidArgument("A legal hold is ON or OFF.")
	}
	return l, err
}

const raiseLimit = "have the owner raise the limit: holdfast vault change --strict-holds DURATION --phrase-file KIT"

// checkNewLock refuses a date in compliance mode that the vault's operators would not enforce.
// The bucket's default applies if the lock has no mode.
func (c *call) checkNewLock(l bucket.Lock, otherwise bucket.Retention) error {
	if l.Mode == bucket.NoMode && otherwise.Mode != bucket.Compliance || l.Mode == bucket.Governance || c.config.ComplianceLimit == nil {
		return nil
	}
	now := c.config.Now().UTC()
	if l.Mode == bucket.NoMode {
		l.Until = otherwise.Until(now)
	}
	switch limit := c.config.ComplianceLimit(); {
	case limit <= 0:
		return invalidRequest("This vault's rules allow no strict holds, so operators would not enforce compliance mode. Use governance mode, or " + raiseLimit)
	case l.Until.After(now.Add(limit)):
		return invalidRequest("A retention in compliance mode may last until %s at most, since this vault's rules limit strict holds. Choose an earlier date, or "+raiseLimit,
			now.Add(limit).Format(time.RFC3339))
	}
	return nil
}

// mayLock judges a lock that the request asks for, on a version that was written at some time.
//
// SPEC: With `no_derived_locks` in its parent's entry, a derived key sets no legal hold, and no retention that is stricter or ends later than the bucket's default.
func (c *call) mayLock(b *bucket.Bucket, l bucket.Lock, written time.Time) error {
	byDefault := bucket.Lock{Mode: b.Default.Mode, Until: b.Default.Until(written.UTC())}
	if c.who.LocksFreely() || byDefault.Covers(l, c.config.Now()) {
		return nil
	}
	return refuse(http.StatusForbidden, "AccessDenied", "Access Denied: this key may set no lock beyond the bucket's default retention.")
}

func (c *call) setLock(l bucket.Lock) {
	if l.Mode != bucket.NoMode {
		c.set(lockMode, modeNames()[l.Mode])
		c.set(lockUntil, l.Until.Format(timeLayout))
	}
	if l.Hold != bucket.NoHold {
		c.set(lockHold, holdNames()[l.Hold])
	}
}

// lock returns the lock of the version that the request addresses.
func (c *call) lock(action accesskeys.Actions) (bucket.Lock, error) {
	o, s, err := c.object(action, 0)
	if err != nil {
		return bucket.Lock{}, err
	}
	if !s.Locking {
		return bucket.Lock{}, bucket.ErrNoLocking
	}
	return o.Lock, nil
}

func notLocked() error {
	return refuse(http.StatusNotFound, "NoSuchObjectLockConfiguration", "The version does not have this kind of lock.")
}

func (c *call) getRetention() error {
	l, err := c.lock(accesskeys.Read)
	if err != nil {
		return err
	} else if l.Mode == bucket.NoMode {
		return notLocked()
	}
	d := newDocument("Retention")
	d.add("Mode", modeNames()[l.Mode])
	d.time("RetainUntilDate", l.Until)
	return c.reply(d)
}

func (c *call) putRetention() error {
	var r retention
	if _, err := c.lock(accesskeys.Write); err != nil {
		return err
	}
	if err := c.readXML("Retention", maxSettingsXML, &r); err != nil {
		return err
	}
	l, err := c.parseRetention(r, malformed)
	if err == nil {
		err = c.checkNewLock(l, bucket.Retention{})
	}
	if err != nil {
		return err
	}
	return c.amend(accesskeys.Write, 0, func(b *bucket.Bucket, a *bucket.Attributes) error {
		o, err := c.addressed(b, accesskeys.Write, 0)
		if err != nil {
			return err
		}
		a.Lock.Mode, a.Lock.Until = l.Mode, l.Until
		return c.mayLock(b, l, o.Modified)
	})
}

func (c *call) getLegalHold() error {
	l, err := c.lock(accesskeys.Read)
	if err != nil {
		return err
	} else if l.Hold == bucket.NoHold {
		return notLocked()
	}
	d := newDocument("LegalHold")
	d.add("Status", holdNames()[l.Hold])
	return c.reply(d)
}

// putLegalHold needs the right admin to lift a hold, since it protects against the keys that write and delete.
func (c *call) putLegalHold() error {
	var h legalHold
	if _, err := c.lock(accesskeys.Write); err != nil {
		return err
	}
	if err := c.readXML("LegalHold", maxSettingsXML, &h); err != nil {
		return err
	}
	hold := named[bucket.Hold](holdNames(), h.Status)
	if hold == bucket.NoHold {
		return malformed("Status must be ON or OFF.")
	}
	return c.amend(accesskeys.Write, 0, func(b *bucket.Bucket, a *bucket.Attributes) error {
		if a.Lock.Hold == bucket.HoldOn && hold != bucket.HoldOn && !c.entitled(b, accesskeys.Admin, c.key) {
			return refuse(http.StatusForbidden, "AccessDenied", "Lifting a legal hold needs a key with the right admin.")
		}
		a.Lock.Hold = hold
		return c.mayLock(b, bucket.Lock{Hold: hold}, c.config.Now())
	})
}

func (c *call) getLocking() error {
	s, err := c.settings(c.maySee)
	if err != nil {
		return err
	}
	if !s.Locking {
		return refuse(http.StatusNotFound, "ObjectLockConfigurationNotFoundError", "The bucket has no object lock configuration.")
	}
	d := newDocument("ObjectLockConfiguration")
	d.add("ObjectLockEnabled", "Enabled")
	if r := s.Default; r.Mode != bucket.NoMode {
		d.open("Rule")
		d.open("DefaultRetention")
		d.add("Mode", modeNames()[r.Mode])
		if r.Years > 0 {
			d.count("Years", r.Years)
		} else {
			d.count("Days", r.Days)
		}
	}
	return c.reply(d)
}

func (config *lockConfiguration) retention() (r bucket.Retention, err error) {
	if config.ObjectLockEnabled != "Enabled" {
		return r, malformed("ObjectLockEnabled must be Enabled.")
	}
	if config.Rule == nil {
		return r, nil
	}
	asked := config.Rule.DefaultRetention
	switch r.Mode = named[bucket.Mode](modeNames(), asked.Mode); {
	case r.Mode == bucket.NoMode || (asked.Days == nil) == (asked.Years == nil):
		return r, malformed("A default retention needs the mode GOVERNANCE or COMPLIANCE, and either Days or Years.")
	case asked.Days != nil:
		r.Days = *asked.Days
	default:
		r.Years = *asked.Years
	}
	if r.Days+r.Years < 1 || r.Days > bucket.MaxRetentionDays || r.Years > bucket.MaxRetentionYears {
		return r, refuse(http.StatusBadRequest, "InvalidRetentionPeriod", "A default retention lasts from 1 day to %d years.", bucket.MaxRetentionYears)
	}
	return r, nil
}

func (c *call) putLocking() error {
	var config lockConfiguration
	if err := c.readSettings("ObjectLockConfiguration", maxSettingsXML, &config); err != nil {
		return err
	}
	r, err := config.retention()
	if err == nil {
		err = c.checkNewLock(bucket.Lock{}, r)
	}
	if err != nil {
		return err
	}
	return c.configure(func(_ *bucket.Editor, s *bucket.Settings) { s.Locking, s.Default = true, r })
}
