package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"holdfast/app/move"
	"holdfast/app/setup"
	"holdfast/app/site"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/thisnode"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/node"
	"holdfast/node/identity"
	"holdfast/node/nodeconfig"
	"holdfast/node/nodehost"
	"holdfast/node/relocate"
	"holdfast/p2p/network"
	"holdfast/p2p/network/pass"
	"holdfast/vault"
)

// This file holds how setup brings a lost machine's node back from its saved keys.

const nodeStepName = "node"

// checkSavedKeys comes before anything is made.
func (s *session) checkSavedKeys() error {
	if s.savedKeys == "" {
		return nil
	}
	_, err := identity.ReadSaved(s.savedKeys)
	return exit.Unreadable(err)
}

// nodeStep rebuilds the node of the vault's participant, if the flag or a person names its keys.
func (s *session) nodeStep(ctx context.Context, v *vault.Session) error {
	isRecovered := s.plan.Phrase != "" && s.plan.JoinsOthers(v)
	mayAsk := s.asks(isRecovered && !s.plan.OnStore() && !hasNode())
	if s.savedKeys == "" && !mayAsk {
		return nil
	}
	c := v.Replica.Charter()
	owner, isKnown := participantOf(ctx, s.plan.Home.Dir, v)
	fits := func(saved identity.Saved) error {
		isOthers := isKnown && saved.Cert.Operator != owner.Key
		if isOthers || saved.Cert.Network != c.Network {
			return fmt.Errorf("these are the keys of %s in network %s, whose vault this is not", saved.Cert.Name, saved.Cert.Network)
		}
		return nil
	}
	if s.savedKeys == "" {
		if !owner.Votes() || slices.Contains(setup.Answering(v), owner.Key) || hasOtherPass(s.plan.Home.Dir, owner) {
			return nil
		}
		s.say("\nThe node of %s does not answer. If it is gone for good, its saved keys bring it back on this machine. "+
			"Without them you must join anew. %s", owner.Name, thisnode.CostOfJoining)
		if err := s.askSavedKeys(ctx, fits); err != nil {
			return err
		}
	}
	switch {
	case !s.rebuildNode(ctx, s.plan.Home.Dir, fits):
	case c.Follows():
		s.todo("admit", "The rebuilt node is a new server. Read its fingerprint to the other operators. It votes again once they have run:", thisnode.HintAdmit(nodehost.DefaultDir()))
	default:
		s.todo("renew", "The rebuilt node votes in a vault again once its owner has run this command. Run it, and ask every other shop to run it once:", thisnode.HintRenew().String())
	}
	return ctx.Err()
}

// nodeBeforeMove gives a machine its place in the network back, which a new vault needs. It reports whether it has.
func (s *session) nodeBeforeMove(ctx context.Context, m *move.Move) (bool, error) {
	profile, err := m.Home.Load(m.Name)
	if err != nil {
		return false, err
	}
	first, err := profile.FirstCharter()
	if err != nil {
		return false, err
	}
	fits := func(saved identity.Saved) error {
		if saved.Cert.Network != first.Network {
			return fmt.Errorf("these are the keys of %s in network %s, and not in the vault's", saved.Cert.Name, saved.Cert.Network)
		}
		return nil
	}
	if s.asks(s.savedKeys == "" && !hasNode()) {
		s.say("The vault takes no backups. If the lost machine ran a node, its saved keys bring that node back on this machine.")
		if err := s.askSavedKeys(ctx, fits); err != nil {
			return false, err
		}
	}
	return !s.timers.Dry && s.rebuildNode(ctx, m.Home.Dir, fits), ctx.Err()
}

func hasNode() bool {
	_, err := nodeconfig.ReadConfig(nodehost.DefaultDir())
	return !errors.Is(err, nodeconfig.ErrNoNode)
}

func hasOtherPass(home string, p network.Participant) bool {
	own, err := pass.Open(home)
	return err == nil && !own.Self.IsZero() && own.Self != p.Key
}

// participantOf returns who claims a vault in its closed network. It leaves the network's list in the home.
func participantOf(ctx context.Context, home string, v *vault.Session) (network.Participant, bool) {
	ctx, cancel := context.WithTimeout(ctx, 2*site.Patience)
	defer cancel()
	c := v.Replica.Charter()
	n, _, _ := pass.OfVault(ctx, home, v.Replica.Host, c) // a round that is cut short keeps what it has merged
	if n == nil || n.List == nil {
		return network.Participant{}, false
	}
	return n.List.OfOwner(c.Owner)
}

func (s *session) askSavedKeys(ctx context.Context, fits func(identity.Saved) error) error {
	var answer string
	err := s.ask(ctx, "The file with the node's saved keys, or Enter for none", &answer, func(text string) error {
		if text == "" {
			return nil
		}
		saved, err := identity.ReadSaved(typedPath(text))
		if err != nil {
			return err
		}
		return fits(saved)
	})
	if errors.Is(err, errNoAnswer) { // no answer is none
		return nil
	}
	if answer != "" {
		s.savedKeys = typedPath(answer)
	}
	return err
}

// rebuildNode uses the saved keys once, and reports whether the node is there. A failure keeps no backup from being made.
func (s *session) rebuildNode(ctx context.Context, home string, fits func(identity.Saved) error) bool {
	file, dir := s.savedKeys, nodehost.DefaultDir()
	if file == "" {
		return false
	}
	s.savedKeys = ""
	saved, err := thisnode.ReadSavedKeys(s.App, file)
	if err == nil {
		err = errors.Join(thisnode.NeedDir(dir), fits(saved))
	}
	var r site.Rebuilt
	if err == nil {
		r, err = thisnode.Rebuild(ctx, s.App, site.Site{Home: home, Dir: dir}, saved)
	}
	switch {
	case err != nil:
		hint := s.Sprintf("%v", exit.Explain(err).Hint)
		s.failed(nodeStepName, "The node is NOT rebuilt", fmt.Errorf("%w%s", err, prose.Mark(hint != "", "; "+hint)))
		return false
	case r.Again:
		s.step(nodeStepName, statePresent, "The node of %s is in %s.", r.Cert.Name, dir)
	default:
		s.step(nodeStepName, stateDone, "The node of %s is rebuilt in %s. No vault has to replace it.", r.Cert.Name, dir)
	}
	s.startNode(ctx, dir)
	return true
}

// startNode installs no service where setup is to install no timer.
func (s *session) startNode(ctx context.Context, dir string) {
	install := remedy.Command{"node", "service", "install"}.Step()
	if _, err := node.Ask(ctx, dir); err == nil {
		return
	}
	c, err := nodeconfig.ReadConfig(dir)
	switch {
	case err == nil && len(relocate.FitListen(c.Listen)) == 0:
		s.todo("start_node", "Put this machine's address into `listen` in the node's node.toml. Then start the node:", install.String())
	case s.plan.NoSchedule:
		s.todo("start_node", s.Sprintf("Start the node, with %v or as a service:", remedy.Command{"node", "run"}), install.String())
	default:
		if service, err := thisnode.StartService(ctx, s.App, dir); err != nil {
			s.failed(nodeStepName, "The node does NOT run", err, install.String())
		} else {
			s.say("It runs as service %s.", service.Name)
		}
	}
}
