//go:build slow

package years

import (
	"cmp"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/health"
	"holdfast/health/lossalarm"
	"holdfast/internal/remedy"
	"holdfast/node/nodeconfig"
)

// This file holds what the people of the five years do about each remedy.

// act is a step that a person can take now.
type act struct {
	do     func() // nil if it is to wait
	upkeep bool   // the vault is whole without it
}

// isAction is false for a step that is to wait, and for nil.
func (a *act) isAction() bool { return a != nil && a.do != nil }

// reaction returns nil if the step cannot be taken.
type reaction func(h hint, r remedy.Remedy) *act

// actFor returns the first step of a hint that a person can take; nil if there is none.
func (n *network) actFor(p person, h hint) *act {
	if p.at != nil {
		return n.actOfOperator(p.at, h)
	}
	all := n.reactions()
	all[""] = n.byConcern
	for _, r := range h.Plan {
		if react := all[r.Kind]; react != nil {
			if a := react(h, r); a != nil {
				return a
			}
		}
	}
	return nil
}

// reactions has every kind of remedy. A kind without a reaction is passed over, and an alarm that has only those fails the run.
func (n *network) reactions() map[remedy.Kind]reaction {
	all := map[remedy.Kind]reaction{}
	add := func(react reaction, kinds ...remedy.Kind) {
		for _, kind := range kinds {
			all[kind] = react
		}
	}
	does := func(do func(remedy.Remedy)) reaction {
		return func(_ hint, r remedy.Remedy) *act { return &act{do: func() { do(r) }} }
	}
	add(func(hint, remedy.Remedy) *act { return &act{} }, "wait", "await_space", "await_commit", "await_approval", "await_cooling_off")
	add(does(func(r remedy.Remedy) { n.ownerTypes(r.Command) }),
		"change_operators", "renew_votes", "renew_lost_votes", "finish_change", "change_code", "check", "repair_now")
	add(does(func(remedy.Remedy) { n.runJob(n.runTimers("run")) }), "backup_again")
	add(does(func(remedy.Remedy) { n.inviteOne() }), "invite_operator")
	add(func(_ hint, r remedy.Remedy) *act { return &act{func() { n.prepare(r) }, true} }, "invite_spare")
	add(does(n.makeRoom), "add_capacity", "make_room")
	add(n.allHandOver, "hand_over")
	add(n.revive, "bring_back", "replace", "bring_back_or_move", "add_server")
	add(does(func(remedy.Remedy) { n.startGateway() }), "start_gateway")
	add(n.serveWithout, "serve_without")

	// The same vault must outlive its machines with all of its data, and with the guardians that it has.
	add(nil, "move", "spread_again", "start_over", "fill_from_copy", "list_lost", "give_up", "give_up_volume", "delete", "delete_objects", "undo",
		"appoint_guardians", "join_network", "evict_old_vault")
	// The vault of these stories does not follow its operators.
	add(nil, "await_operators")
	// These name no one who could act.
	add(nil, "none", "retry", "more_space", "ask_for_space", "await_quorum", "nodes_return", "fix_cause")
	// No story has an empty vault, quotas, certificates that end, sites, old images or faulty volumes.
	add(nil, "backup", "raise_quota", "allow_vault", "certify", "add_elsewhere", "ask_operators", "ask_reader", "mount_volume", "drain_volume", "copy_volume", "pause_node")
	// These are for a store of one's own.
	add(nil, "plug_in", "plug_in_newest", "check_cable", "mend_disk", "allow_user", "allow_service", "use_new_path", "restart_store", "go_to_store",
		"replace_disk", "finish_replace", "await_rebuild", "free_disk", "make_room_on_disk", "see_deletable", "add_room", "larger_disk", "read_disks")
	// These are for off-site copies.
	add(nil, "from_copy", "fetch_copy", "other_copy", "read_copy", "read_travelled", "see_provider", "find_intruder", "verify_copy", "read_whole_copy",
		"offsite_resend_now", "room_for_copy", "free_in_copy", "see_branch", "restore_from_branch", "keep_branch", "move_to_branch", "reject_branch",
		"take_address", "ask_for_new_line", "ask_for_address_line", "send_new_line", "set_clock", "switch_on", "allow_longer_away", "ask_to_keep",
		"give_address_line", "replace_copy", "offer_more", "free_friend_disk", "carry_disk", "drop_uploads", "free_at_friend", "keep_ring_owner", "keep_check_now")
	return all
}

func TestThePeopleKnowEveryRemedy(t *testing.T) {
	clitest.KnowsEveryRemedy(t, slices.Collect(maps.Keys(new(network).reactions())))
}

// revive rebuilds the dead server if its keys were saved, and then gives up its other disks.
func (n *network) revive(_ hint, r remedy.Remedy) *act {
	s := n.current.server
	switch {
	case r.Command == nil && strings.Contains(r.Text, "whose absence was announced"):
		return &act{}
	case s != nil && s.node != nil && slices.Equal(r.Command, remedy.RemoveVolume("", "NAME").Command):
		return &act{do: func() { n.giveUpDeadDisks(s) }}
	case s == nil || s.node != nil:
	case len(r.Names) > 0 && r.Names[0] != s.operator:
		n.fail(advice, "%s is down, and the hint names %s", s.name, r.Names[0])
	case s.saved != "" && strings.Contains(r.String(), "holdfast node resume --saved-keys FILE"):
		return &act{do: func() { n.reviveServer(s) }}
	}
	return nil
}

func (n *network) giveUpDeadDisks(s *server) {
	for _, v := range must(nodeconfig.ReadConfig(s.dir())).AllVolumes() {
		if _, err := os.Stat(v.Path); v.Name != nodeconfig.MainVolume && err != nil {
			n.do(s.machine, remedy.RemoveVolume("", v.Name).Command...)
		}
	}
}

// serveWithout restarts the gateway without an operator that is gone for good.
func (n *network) serveWithout(hint, remedy.Remedy) *act {
	s := n.current.server
	if s == nil || !s.gone {
		return nil
	}
	return &act{do: func() { n.startGateway("--without", s.operator) }}
}

// allHandOver starts all drains of a hint on one day.
func (n *network) allHandOver(h hint, first remedy.Remedy) *act {
	return &act{do: func() {
		for _, r := range h.Plan {
			if r.Kind == first.Kind {
				n.handOver(r)
			}
		}
	}}
}

// byConcern is for the steps that are no remedies, such as those about requests and paper. The concern's kind chooses
// the command that the owner takes from the words.
func (n *network) byConcern(h hint, r remedy.Remedy) *act {
	types := func(verb string, upkeep bool) *act {
		if named := commandIn(h.Plan.String(), verb); named != nil {
			return &act{func() { n.ownerTypes(named) }, upkeep}
		}
		return nil
	}
	switch h.Kind {
	case health.KeepRulesStuck:
		return types("forget", true)
	case health.RequestOpen:
		return cmp.Or(types("vault change", false), &act{})
	case health.DeadlineNear:
		return &act{}
	case health.DeletionUnread:
		return types("news --seen", true)
	case lossalarm.BucketLoss:
		if strings.HasPrefix(h.Subject, "bucket tax was emptied") { // by the shop's own work
			return types("loss accept", true)
		}
	case health.KitOutdated:
		return &act{func() { n.printKit(commandIn(h.Plan.String(), "vault paper")) }, true}
	case health.KeysUnconfirmed:
		if commandIn(h.Plan.String(), "guardian confirm") != nil {
			return &act{n.confirmGuardians, true}
		}
	}
	if slices.Equal(r.Command, health.HintVerbose()) { // it only shows more
		return &act{}
	}
	return nil
}

// actOfOperator decides by the category of an alert.
func (n *network) actOfOperator(s *server, h hint) *act {
	switch h.Kind {
	case "margin", "votes", "backups": // the owner has an alarm too
		return &act{}
	case "space":
		if drain := commandIn(h.Plan.String(), "node volume drain"); drain != nil {
			return &act{do: func() { n.do(s.machine, drain...) }}
		}
		if h.Urgent {
			return &act{do: func() { n.addDisk(s) }}
		}
	}
	return nil
}

// commandIn returns the first command of a text that begins with some words; nil if there is none.
func commandIn(text, words string) remedy.Command {
	m := regexp.MustCompile(`holdfast (` + words + `(?: ` + command + `)?)`).FindStringSubmatch(text)
	if m == nil {
		return nil
	}
	return strings.Fields(strings.ReplaceAll(m[1], "'", ""))
}
