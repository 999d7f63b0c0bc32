//go:build slow

package claimsearch

import (
	"maps"
	"slices"
	"testing"

	"holdfast/cmd/holdfast/clitest"
	"holdfast/internal/remedy"
)

// way is how the owner takes a step. It reports false if he cannot. Otherwise it returns the result of the command
// that he has run, if any.
type way func(*world, step) (result, bool)

// firstOf takes the first of some ways that the owner can take.
func firstOf(all ...way) way {
	return func(w *world, s step) (result, bool) {
		for _, take := range all {
			if r, followed := take(w, s); followed {
				return r, true
			}
		}
		return result{}, false
	}
}

// ways has every kind of remedy. A kind without a way is passed over, and a hint that has only those is a finding.
func ways() map[remedy.Kind]way {
	all := map[remedy.Kind]way{}
	add := func(take way, kinds ...remedy.Kind) {
		for _, kind := range kinds {
			all[kind] = take
		}
	}
	add((*world).typeIn, "backup", "backup_again", "check", "change_code", "finish_change", "renew_votes", "renew_lost_votes", "change_operators",
		"move", "from_copy", "fill_from_copy", "replace_disk", "finish_replace", "start_over", "restart_store", "repair_now", "spread_again",
		"verify_copy", "read_whole_copy", "offsite_resend_now", "take_address", "keep_branch", "move_to_branch")
	add(firstOf((*world).bringBack, (*world).typeIn), "plug_in", "fetch_copy", "see_provider", "replace", "bring_back_or_move")
	add(firstOf((*world).bringBack, (*world).askStatus),
		"bring_back", "add_server", "retry", "ask_operators", "await_quorum", "nodes_return", "plug_in_newest", "check_cable", "serve_without")
	add(firstOf((*world).deleteFilms, (*world).typeIn), "add_room", "larger_disk", "make_room_on_disk")
	add((*world).deleteFilms, "free_disk", "make_room", "more_space", "ask_for_space", "add_capacity", "room_for_copy")
	add((*world).remount, "mend_disk", "fix_cause")
	add((*world).useNewPath, "use_new_path")
	add((*world).wait, "wait", "await_rebuild", "await_space")
	add((*world).commitWrites, "start_gateway")
	add((*world).deleteDamaged, "list_lost")
	add((*world).listLost, "other_copy")
	add((*world).giveUp, "give_up")
	add((*world).keepBranch, "see_branch")

	add(ofKeeper((*keeper).switchOn), "switch_on")
	add(sendsLine("--new-line"), "ask_for_new_line")
	add(sendsLine("--address-line"), "ask_for_address_line")
	add(ofKeeper((*keeper).giveAddressLine), "give_address_line")
	add(ofKeeper((*keeper).offerMore), "offer_more")
	add(ofKeeper((*keeper).setClock), "set_clock")
	add(ofKeeper((*keeper).replaceDisk), "ask_to_keep")
	add(ofKeeper((*keeper).giveUp), "replace_copy")

	// These only show or read something. The judge makes its own recoveries.
	add(nil, "none", "see_deletable", "read_disks", "read_copy", "read_travelled", "restore_from_branch", "find_intruder")
	// The owner keeps what he has, and his alarms too.
	add(nil, "delete", "delete_objects", "free_in_copy", "free_at_friend", "drop_uploads", "reject_branch", "give_up_volume", "allow_longer_away")
	// These are for the operator of a node, or for the friend who keeps a copy.
	add(nil, "certify", "hand_over", "mount_volume", "drain_volume", "copy_volume", "pause_node", "keep_ring_owner", "keep_check_now")
	// These are for a vault in a network.
	add(nil, "join_network", "evict_old_vault", "await_operators")
	// No story has guardians, quotas, other users or machines, a gateway that stays, or such a friend.
	add(nil, "undo", "ask_reader", "raise_quota", "allow_vault", "allow_user", "allow_service", "go_to_store", "add_elsewhere", "await_commit",
		"invite_operator", "invite_spare", "appoint_guardians", "await_approval", "await_cooling_off", "free_friend_disk", "carry_disk", "send_new_line")
	return all
}

func TestTheOwnerKnowsEveryRemedy(t *testing.T) {
	clitest.KnowsEveryRemedy(t, slices.Collect(maps.Keys(ways())))
}
