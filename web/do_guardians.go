package web

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"holdfast/app/guardians"
	"holdfast/app/invite"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/web/overview"
)

type peopleView struct {
	Facts     knowledge
	Guardians []personView[overview.Guardian]
	Devices   paged[personView[overview.Device]]
	Invited   invitedView
	Add, Move []link
	Outcome   *taskView
}

type personView[T any] struct {
	Is      T
	Buttons []link
}

// invitedView is the view model of the template "invitations".
type invitedView struct {
	All      []invite.Invitation
	URL      string // that verifies and withdraws
	Appoint  string // empty in the set-up, and while too few are confirmed
	AreFirst bool   // the vault has no guardians, so they are appointed together
}

func (s *Server) showPeople(w http.ResponseWriter, r *http.Request, v *vaultState) {
	v.facts.renewFor(r)
	k := s.know(v)
	view := peopleView{Facts: k, Add: []link{v.button("add-guardian")}, Outcome: s.latest("invitation")}
	if k.Rights != ledger.Append { // a move must read the vault
		view.Move = []link{v.button("move")}
	}
	for _, g := range k.Guardians {
		view.Guardians = append(view.Guardians, personView[overview.Guardian]{g, []link{v.button("replace-guardian", "old", g.Name)}})
	}
	view.Devices = pageOf(r, "devices", pageRows, k.Devices, func(d overview.Device) personView[overview.Device] {
		if d.Revoked || d.This {
			return personView[overview.Device]{Is: d}
		}
		return personView[overview.Device]{d, []link{v.button("revoke", "device", d.Key)}}
	})
	if names := s.candidates(k.Facts); k.Have && len(names) > 0 {
		all := slices.DeleteFunc(slices.Clone(s.invitations()), func(i invite.Invitation) bool { return !slices.Contains(names, i.Name) })
		view.Invited = invitedView{All: all, URL: v.url + "/invitation", AreFirst: len(k.Guardians) == 0}
		if !view.Invited.AreFirst || len(s.newcomers(k.Facts)) > 1 {
			view.Invited.Appoint = v.doURL("appoint")
		}
	}
	s.render(w, r, s.factsPage(v, k, "people", view))
}

func (s *Server) invitations() []invite.Invitation {
	return s.invited.ask(s, question[[]invite.Invitation]{every: lineEvery, work: s.people().Invitations}, patience).Value
}

// candidates returns the invited who have no key that the vault has ever had. It asks no node.
func (s *Server) candidates(f overview.Facts) []string {
	return slices.DeleteFunc(s.people().Invited(), func(name string) bool {
		p, err := s.people().Guardian(name)
		return err == nil && slices.Contains(f.Served, p.Key.String())
	})
}

// newcomers offers the candidates whose words were compared.
func (s *Server) newcomers(f overview.Facts) (all []option) {
	verified := s.verified()
	for _, name := range s.candidates(f) {
		if slices.Contains(verified, name) {
			all = append(all, option{Value: name, Label: say("as_is", "text", name), Chosen: len(f.Guardians) == 0})
		}
	}
	return all
}

// manageInvitation invites, verifies or withdraws. Vault is the name that the guardian is shown.
func (s *Server) manageInvitation(w http.ResponseWriter, r *http.Request, kind, vault string) {
	do, name, words := r.PostFormValue("do"), field(r, "name"), invite.Words(r.PostFormValue("words"))
	s.act(w, r, taskKey{kind, do + " " + typed.Place(name)}, say("act_working"), func(ctx context.Context, _ *task) (_ concern, err error) {
		defer s.invited.expire()
		switch do {
		case "verify":
			_, err = s.people().Verify(ctx, name, words)
		case "withdraw":
			err = s.people().Withdraw(ctx, name)
		default:
			_, err = s.people().Invite(ctx, invite.Terms{Name: name, Vault: vault, Again: do == "again"})
		}
		return concern{}, err
	})
}

func (s *Server) manageCandidate(w http.ResponseWriter, r *http.Request, v *vaultState) {
	s.manageInvitation(w, r, "invitation", v.name)
}

// factsForm returns an obstacle until the vault's facts are known.
func factsForm(o *order, build func(overview.Facts) form) form {
	k := o.know(o.Vault)
	switch {
	case k.Have:
		return build(k.Facts)
	case k.IsResting:
		return obstacle(say("store_unasked"))
	case k.Err != nil:
		return obstacle(say("verdict_unreachable"))
	}
	return obstacle(say("checking"))
}

func guardianOptions(f overview.Facts, key string) (all []option) {
	for _, g := range f.Guardians {
		all = append(all, option{Value: g.Name, Label: say(key, "text", g.Name)})
	}
	return all
}

func addGuardianForm(*order) form {
	return form{Fields: []input{{Kind: inputText, Name: "name", Label: say("invite_name")}}}
}

func replaceGuardianForm(o *order) form {
	return factsForm(o, func(f overview.Facts) form {
		return form{Fields: []input{
			{Kind: inputOne, Name: "old", Label: say("successor_of"), Options: guardianOptions(f, "as_is")},
			ask(inputText, "name", "successor_name").optional(),
		}}
	})
}

func inviteGuardian(ctx context.Context, o *order) (report, error) {
	defer o.invited.expire()
	i, err := o.Vault.InviteGuardian(ctx, o.get("name"), o.Values["old"])
	r := report{concern: concern{Tone: sound, Text: say("guardian_invited", "name", i.Name), Next: say("guardian_invited_next")}}
	if few := new(guardians.TooFewError); errors.As(err, &few) && i.Name != "" {
		r.Tone, r.Text, r.Next = watch, say("guardians_too_few", "need", few.Needed), say("guardians_too_few_next")
		r.Buttons = []link{o.Vault.button("move")}
	} else if err != nil {
		return report{}, err
	}
	if i.State == invite.Waiting {
		r.Lines = []copyLine{{say("invite_send", "name", i.Name, "time", i.Expires), i.Line}}
	}
	return r, nil
}

func appointForm(o *order) form {
	return factsForm(o, func(f overview.Facts) form {
		newcomers := input{Kind: inputMany, Name: "new", Label: say("appoint_whom"), Options: o.newcomers(f)}
		switch {
		case len(f.Guardians) == 0 && len(newcomers.Options) < 2:
			return obstacle(say("appoint_two"))
		case len(newcomers.Options) == 0:
			return obstacle(say("appoint_none"))
		case len(f.Guardians) == 0:
			return form{Fields: []input{newcomers}}
		}
		place := input{Kind: inputOne, Name: "old", Label: say("appoint_place"), Options: guardianOptions(f, "appoint_instead")}
		for i, old := range place.Options {
			place.Options[i].Value, place.Options[i].Chosen = instead+old.Value, old.Value == o.get("new")
		}
		place.Options = append(place.Options, option{Value: "besides", Label: say("appoint_besides")})
		return form{Fields: []input{newcomers, place}}
	})
}

// instead comes before the name of the guardian that is to be replaced.
const instead = "instead of "

func replaced(o *order) (name string, is bool) {
	return strings.CutPrefix(o.Values.Get("old"), instead)
}

func previewAppointment(_ context.Context, o *order) (report, error) {
	f, names := o.know(o.Vault).Facts, o.Values["new"]
	if len(f.Guardians) == 0 && len(names) < 2 {
		return refuse(say("appoint_both"))
	}
	r := report{concern: concern{Tone: still, Text: say("appoint_adds", "names", names)}, Points: voided(f)}
	if old, is := replaced(o); is && len(names) > 1 {
		return refuse(say("appoint_one"))
	} else if is {
		r.Text = say("appoint_replaces", "name", names[0], "old", old)
	}
	if len(f.Guardians) > 0 {
		r.Next = say("appoint_waits", "need", f.Threshold, "span", f.Terms.Cooling)
	}
	return r, nil
}

func appoint(_ context.Context, o *order) (report, error) {
	var args []string
	for _, name := range o.Values["new"] {
		if old, is := replaced(o); is {
			args = append(args, "--replace-guardian="+listItem(old+"="+name))
		} else {
			args = append(args, "--add-guardian="+listItem(name))
		}
	}
	return o.change(args...)
}
