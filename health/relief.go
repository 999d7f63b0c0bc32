package health

import (
	"cmp"
	"fmt"
	"slices"

	"holdfast/internal/concern"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/vault/buckets/bucketview"
	"holdfast/vault/status"
)

// withPartialDrains adds the partial drains that would give room to another plan. They come first only if they suffice.
func withPartialDrains(c status.Capacity, other remedy.Plan) (plan remedy.Plan) {
	left := slices.SortedStableFunc(slices.Values(c.Relief), func(a, b status.Relief) int { return cmp.Compare(b.DownTo, a.DownTo) })
	for len(left) > 0 {
		// Nodes of about one size share a command. The largest size asks no node for more than can move.
		size, names := left[0].DownTo, []string(nil)
		for ; len(left) > 0 && left[0].DownTo >= size-size/8; left = left[1:] {
			names = append(names, left[0].Name)
		}
		slices.Sort(names)
		names = slices.Compact(names)
		plan = append(plan, remedy.Remedy{
			Kind: HandOver, Names: names, Text: "ask " + prose.Some(names) + " to hand data to an emptier server",
			Command: remedy.Command{"node", "drain", "--down-to", typedSize(size)},
		})
	}
	if len(plan) == 0 && len(c.Returning) > 0 {
		plan = remedy.Plan{{Kind: AwaitSpace, Names: c.Returning, Text: "wait until the partial drain at " + prose.Some(c.Returning) + " has freed its space"}}
	}
	if len(plan) == 0 || len(other) == 0 {
		return append(plan, other...)
	}
	if c.DrainsSuffice() {
		return either(plan, other)
	}
	return either(other, plan)
}

// either offers a second plan as the alternative to a first.
func either(first, second remedy.Plan) remedy.Plan {
	both := slices.Concat(first, second)
	both[len(first)] = second[0].After("or ")
	return both
}

// typedSize rounds a size up to a whole number of at least two digits, and writes it as one word.
func typedSize(bytes int64) string {
	units := []string{"KiB", "MiB", "GiB", "TiB"}
	n := (bytes + 1023) / 1024
	for ; n >= 10<<10 && len(units) > 1; units = units[1:] {
		n = (n + 1023) / 1024
	}
	return fmt.Sprint(n, units[0])
}

// withRelief is withPartialDrains for a step that lacks room, and leaves the plans of other steps as they are.
func (f Facts) withRelief(s status.Step, plan remedy.Plan) remedy.Plan {
	if s.Kind != status.StepMoreSpace && s.Kind != status.StepMakeRoom {
		return plan
	}
	if f.Status.Capacity.Kept && !f.Store.Alone {
		return f.NextForRoom()
	}
	return withPartialDrains(f.Status.Capacity, plan)
}

// reportedWithRelief completes the alarm of a full gateway, which does not know where shards could move.
func (f Facts) reportedWithRelief() []concern.Concern {
	all := slices.Clone(f.Reported)
	for i, c := range all {
		if c.Kind == bucketview.GatewayFull && c.Next != "" {
			all[i] = c.With(withPartialDrains(f.Status.Capacity, c.Plan())...)
		}
	}
	return all
}
