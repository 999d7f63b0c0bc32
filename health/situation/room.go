package situation

import (
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/placement/seating"
)

// This file holds the remedies for a store that is full, and for a vault that has reached the kept room of a network.

// MakeRoom returns them for backups. The first command only shows what could be deleted.
func (s Store) MakeRoom() remedy.Plan {
	look := only(SeeDeletable, prose.Mark(s.Elsewhere, "on the store's machine, ")+remedy.Here+" shows what can be deleted today", remedy.Command{"store", "free"})
	return append(look, s.Enlarge("or delete other files on that disk, or ", "add one")...)
}

// MakeRoomForBuckets returns them for a store that takes no more objects.
func (s Store) MakeRoomForBuckets() remedy.Plan {
	return append(s.Enlarge("delete other files on that disk, or ", "add one"), remedy.Remedy{
		Kind: Delete, Text: "or delete objects, and have their space today", Destroys: true,
		Command: remedy.Command{"bucket", "forget", "--older-than", "AGE", "--now", "--phrase-file", "KIT"},
	})
}

// Enlarge advises one more disk with the words of add, or larger disks if that would give no room. Either text follows before.
func (s Store) Enlarge(before, add string) remedy.Plan {
	plan := LargerDisks(seating.Measure(s.layout))
	if plan == nil {
		plan = only(AddDisk, add, remedy.Command{"store", "add", "DIR"})
	}
	plan[0].Text = before + plan[0].Text
	return plan
}

// LargerDisks returns the replacements that a store needs for more room; nil if one more disk would do.
func LargerDisks(s seating.Store) (plan remedy.Plan) {
	text := "move to larger disks, since one more would not help"
	for _, f := range s.Cramped() {
		plan = append(plan, only(LargerDisk, text, remedy.Command{"store", "replace", f.Path, "NEW"}, f.Path)...)
		text = "then"
	}
	return plan
}

// LargerOffer returns the cheapest cure for a full node, and the only one that gives buckets room. Ask begins its words.
func LargerOffer(kind remedy.Kind, ask string, operators ...string) remedy.Remedy {
	return remedy.Remedy{
		Kind: kind, Names: operators, Command: remedy.Command{"node", "volume", "resize", "main", "--size", "TOTAL"},
		Text: ask + "; on a disk that has free space, a larger offer is enough: " + remedy.Here,
	}
}

// MoreSpace is LargerOffer, and then a further disk of some size.
//
// SPEC: Advice about a full node names the cheapest cure first.
func MoreSpace(kind remedy.Kind, ask, size string, operators ...string) remedy.Remedy {
	r := LargerOffer(kind, ask, operators...)
	return r.Then("; otherwise it takes another disk: %v", remedy.Command{"node", "volume", "add", "DIR", "--size", size})
}

// BesideKeptRoom returns the alternatives to more space for a vault that has reached the room which nodes keep for others.
// Without a quorum nothing can be deleted.
func BesideKeptRoom(vault string, hasQuorum bool) remedy.Plan {
	plan := only(AllowVault, "or ask the operators to let this vault use the reserved space", remedy.Command{"node", "allow", vault})
	if !hasQuorum {
		return plan
	}
	return append(plan, remedy.Remedy{
		Kind: Delete, Text: "or delete snapshots with " + remedy.Here + ", and then run " + remedy.Here, Destroys: true,
		Command: remedy.Command{"forget", "SNAP", "--apply"}, More: []remedy.Command{{"compact"}},
	})
}
