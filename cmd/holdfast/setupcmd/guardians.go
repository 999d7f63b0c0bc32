package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"holdfast/app/invite"
	"holdfast/app/setup"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/internal/remedy"
	"holdfast/vault/guardian"
)

func (s *session) machine() invite.Machine {
	return invite.Machine{Home: s.plan.Home, Options: s.Options()}
}

// askGuardians is the guardian question. It returns none for a vault without guardians.
func (s *session) askGuardians(ctx context.Context) ([]guardian.Public, error) {
	earlier := s.machine().Invited()
	if len(earlier) > 0 {
		s.say("\nInvited so far: %s. Type all names for this vault, or only Enter to be asked about these.", strings.Join(earlier, ", "))
	}
	names, files, err := s.askWhom(ctx)
	if err == nil && len(names) == 0 {
		names, err = s.askAboutEach(ctx, earlier)
	}
	if err != nil || len(names) == 0 {
		return files, err
	}
	if names, err = s.awaitInvited(ctx, names); err != nil || len(names) == 0 {
		return files, err
	}
	invited, err := guarding.GuardiansOf(names)
	return slices.Concat(invited, files), err
}

// askWhom makes invitations. It returns their names, and the guardians that were given as files.
func (s *session) askWhom(ctx context.Context) (names []string, files []guardian.Public, _ error) {
	for {
		var who string
		err := s.ask(ctx, "The name of a guardian to invite, a .pub file, or Enter to go on", &who, func(text string) error {
			if text == "" {
				return nil
			}
			if guarding.IsPath(text) {
				one, err := guarding.GuardiansOf([]string{typedPath(text)})
				files = append(files, one...)
				return err
			}
			name, err := s.inviteOne(ctx, text)
			if err == nil {
				names = append(names, name)
			}
			return err
		})
		if err != nil || who == "" {
			return names, files, err
		}
	}
}

// askAboutEach returns those of the earlier invited whom the owner wants for this vault.
func (s *session) askAboutEach(ctx context.Context, earlier []string) (names []string, _ error) {
	if s.summarizes && len(earlier) > 1 {
		if all, err := s.confirm(ctx, "Make all of them guardians of this vault? (n asks about each)"); all || err != nil {
			return earlier, err
		}
	}
	for _, name := range earlier {
		yes, err := s.confirm(ctx, "Make "+name+" a guardian of this vault?")
		if err != nil {
			return nil, err
		}
		if yes {
			names = append(names, name)
		}
	}
	return names, nil
}

// inviteOne returns the name as the invitation has it.
func (s *session) inviteOne(ctx context.Context, name string) (string, error) {
	i, err := guarding.Invite(ctx, s.App, s.machine(), invite.Terms{Name: name, Vault: s.plan.Name, Bootstrap: s.plan.Offer.Bootstrap})
	if err == nil && i.State == invite.Waiting {
		s.say("Send this line to %s, who gives it to %v:", i.Name, remedy.Command{"guardian", "accept", "CODE"})
		s.line("\n%s\n", i.Line)
	}
	return i.Name, err
}

// awaitInvited has the words compared, until all are verified or the owner goes on. It returns the verified.
func (s *session) awaitInvited(ctx context.Context, names []string) ([]string, error) {
	for {
		verified, open, err := s.verifyInvited(ctx, names)
		if err != nil || len(open) == 0 {
			return verified, err
		}
		missing, choice := strings.Join(open, ", "), "look"
		s.say("Not verified yet: %s. You can look again, leave setup until later, or go on without them.", missing)
		if err := s.ask(ctx, "Type look, later or without", &choice, func(text string) error {
			if !slices.Contains([]string{"look", "later", "without"}, text) {
				return errors.New("type one of the three words")
			}
			return nil
		}); err != nil || choice == "without" {
			return verified, err
		}
		if choice == "later" {
			return nil, exit.WithHint(waitingFor(missing), exit.Forbidden, "run the same command again when they have accepted; the invitations are kept")
		}
	}
}

func waitingFor(names string) error {
	return cli.Waiting{Err: fmt.Errorf("the vault is not made yet, because these guardians are not verified: %s", names)}
}

func (s *session) verifyInvited(ctx context.Context, names []string) (verified, open []string, _ error) {
	all, damaged := s.machine().Invitations(ctx)
	if damaged != nil {
		s.Warn("%v", damaged)
	}
	for _, i := range all {
		if !slices.Contains(names, i.Name) {
			continue
		}
		if i.State == invite.Answered || i.State == invite.Contested {
			now, err := guarding.Verify(ctx, s.App, s.machine(), i.Name, "")
			switch {
			case err == nil:
				i = now
			case guarding.Declined(err):
				s.say("%v.", err)
			default:
				return nil, nil, err
			}
		}
		s.say("%v", guarding.Standing(i))
		if i.State == invite.Verified {
			verified = append(verified, i.Name)
		} else {
			open = append(open, i.Name)
		}
	}
	return verified, open, nil
}

// warnOfInvited names the invited that a run without questions leaves out.
func (s *session) warnOfInvited() {
	if names := s.machine().Invited(); len(names) > 0 && len(s.plan.People) == 0 && !s.plan.NoGuardians && !s.puts(setup.AskGuardians) {
		s.Warn("%s were invited, but the vault gets no guardians unless --guardian names each", strings.Join(names, ", "))
	}
}

// tellGuardians lets the machines of invited guardians find the vault, also after a run that was cut off.
func (s *installer) tellGuardians(ctx context.Context) {
	people := s.plan.People
	if s.plan.Start != setup.StartNew {
		p, _ := s.plan.Home.Load(s.plan.Name) // the next step reports a damaged profile
		first, _ := p.FirstCharter()
		people = guarding.Serving(first)
	}
	if untold := guarding.Appointed(ctx, s.session.App, s.plan.Name, people); len(untold) < len(people) && s.plan.Start != setup.StartExisting {
		s.session.todo("tell_guardians", s.session.Sprintf("Ask each invited guardian to run %v once. It finds the vault; their cards are only a fallback.",
			remedy.Command{"guardian", "requests"}))
	}
}
