package messages

// Warning is printed by any command, on standard error, for a problem that does not stop it.
type Warning struct {
	Message string      `json:"message"`
	Kind    WarningKind `json:"kind,omitempty"` // such as unread or clock; a rare warning has none
}

// MessageType implements Message.
func (Warning) MessageType() string { return "warning" }

// WarningKind says what a warning is about. The page words it in the reader's language, with the key warning_KIND.
type WarningKind string

// The kinds of warnings.
const (
	WarnUnread           WarningKind = "unread"
	WarnEmpty            WarningKind = "empty"
	WarnLeftOut          WarningKind = "left_out"
	WarnInconsistent     WarningKind = "inconsistent"
	WarnSpareMissing     WarningKind = "spare_missing"
	WarnNarrowSpread     WarningKind = "narrow_spread"
	WarnClock            WarningKind = "clock"
	WarnNewerBackups     WarningKind = "newer_backups"
	WarnNewerVault       WarningKind = "newer_vault"
	WarnNoQuorum         WarningKind = "no_quorum"
	WarnEnding           WarningKind = "ending"
	WarnUnchecked        WarningKind = "unchecked"
	WarnSnapshotLacks    WarningKind = "snapshot_lacks"
	WarnNotRestored      WarningKind = "not_restored"
	WarnAltered          WarningKind = "altered"
	WarnNotCarried       WarningKind = "not_carried"
	WarnLittleRoom       WarningKind = "little_room"
	WarnVolatile         WarningKind = "volatile"
	WarnCopyNearby       WarningKind = "copy_nearby"
	WarnCopyBehind       WarningKind = "copy_behind"
	WarnKitOutdated      WarningKind = "kit_outdated"
	WarnNeedsLogin       WarningKind = "needs_login"
	WarnNotRunning       WarningKind = "not_running"
	WarnTemporaryProgram WarningKind = "temporary_program"
	WarnNoRoute          WarningKind = "no_route"
	WarnNotSent          WarningKind = "not_sent"
	WarnNodeUnreached    WarningKind = "node_unreached"
	WarnOnlyThisMachine  WarningKind = "only_this_machine"
	WarnOnlyLocalNetwork WarningKind = "only_local_network"
	WarnNoQuota          WarningKind = "no_quota"
	WarnNameTaken        WarningKind = "name_taken"
	WarnOperatorLeftOut  WarningKind = "operator_left_out"
	WarnRequestVoided    WarningKind = "request_voided"
	WarnRewindLimited    WarningKind = "rewind_limited"
	WarnHeldJunk         WarningKind = "held_junk"
)
