package move

import (
	"fmt"

	"holdfast/app/setup"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/offsite/destination"
)

// TodoNotResumed is the kind of the step that resumes the work of a lost machine.
const TodoNotResumed = "not_resumed"

// TodoAfterCopy is Todo for a move from an off-site copy. OfSetup leaves out what setup offers itself.
func (m *Move) TodoAfterCopy(plan *setup.Plan, out Outcome, ofSetup bool) (todo []Task) {
	r := m.Result
	add := func(kind, text string, items ...string) {
		todo = append(todo, Task{Kind: kind, Message: text, Items: prose.ListOf(items)})
	}
	for _, text := range out.Undone {
		add("fix_switch", "Fix this: "+text+".")
	}
	if len(plan.Charter.Guardians) > 0 {
		add("tell_guardians", "Ask each guardian to confirm their share of the new vault:", remedy.Command{"guardian", "confirm"}.String())
	}
	hasOtherDevice := len(r.Behind.Devices) > 0 && m.HasOld()
	if len(r.Behind.Devices) > 1 || hasOtherDevice {
		add("join_device", "Each other machine that used the old vault must join the new one:", remedy.Command{"vault", "join", "--phrase-file", "NEW-KIT"}.String())
	}
	if r.Behind.Past && !m.HasOld() {
		add("new_keys", "The secrets of the buckets' access keys were not in the copy. A gateway that gets its keys from variables or a file "+
			"needs only its start, and removed or revoked keys stay refused. Otherwise make new keys:", remedy.Command{"s3", "key", "add", "NAME"}.String())
	}
	if r.Behind.Past {
		add("close_again", "The copy knows nothing after its last update. If you have closed a bucket or ended a key since then, do that again.")
	}
	if pending, _ := plan.Successor().Book().Pending(); len(pending) > 0 && !ofSetup { // setup names them itself
		add(TodoNotResumed, "The lost machine's jobs and other settings are NOT resumed yet. To be asked about each:", remedy.Command{"setup"}.String())
	}
	switch {
	case ofSetup || destination.Any(m.Home, m.Name): // setup offers one itself
	case m.CopyAt.IsFriend():
		add("offsite", fmt.Sprintf("Give the new vault its copy. Ask your friend for the line of %v, then:",
			remedy.Command{"offsite", "keep", "--new-line"}), remedy.Command{"offsite", "add", "LINE"}.String())
	default:
		add("offsite", "Give the new vault an off-site copy. After a break-in, use a new key:", remedy.Command{"offsite", "add", m.CopyAt.String()}.String())
	}
	add("keep_old", "Keep the old copy at least until the new vault's copy is complete, because only it may have your newest backups. Keep the old kit as long as the old copy exists.")
	return todo
}

// SetInterimAside lets the filled vault take the place of one that a gateway has begun while the copy could not be asked.
func (m *Move) SetInterimAside() (todo []Task) {
	names, _ := m.Home.Names() // the move has listed them
	for _, name := range names {
		asked, found, _ := destination.AskedOf(m.Home, name) // a damaged note proves nothing
		isInterim := found && asked.Earlier && asked.Address.SamePlace(m.CopyAt)
		if name == m.Name || !isInterim {
			continue
		}
		if err := m.Home.SetAside(name, true); err != nil {
			m.Events(NotSetAside{err})
		}
		todo = append(todo, Task{Kind: "restart", Message: "Start the gateway anew. What clients have written since the loss stays in vault " + name + ":",
			Items: []string{remedy.Command{"bucket", "list", "--vault", name}.String()}})
	}
	return todo
}
