package guardiancmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/access"
	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/cmd/holdfast/guarding"
	"holdfast/internal/ident"
	"holdfast/internal/language"
	"holdfast/internal/prose"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/ledger"
	"holdfast/node/mailer"
	"holdfast/p2p/mailrpc"
	"holdfast/vault/guardian"
	"holdfast/vault/visit"
)

// mailWish is what guardian mail was asked to do.
type mailWish struct {
	place    access.PlaceFlags
	address  string
	language string
	remove   bool
	order    visit.MailOrder

	accepted []mailrpc.Code    // in any vault
	asked    []ident.PublicKey // members that were asked to send their code again
}

func guardianMail(a *cli.App) *cobra.Command {
	var w mailWish
	var codes []string
	c := &cobra.Command{
		Use: "mail [ADDRESS]", Short: "get mail about requests, also while your computer is off", Args: atMostOne,
		Long: "Gives your address to the operators that write to guardians, for every vault that you guard. Each of them\n" +
			"mails you a code once. One code is enough to be told; each further one adds an operator.\n" +
			"Without ADDRESS it says who would tell you. The owner sees that too, but not your address.\n" + guarding.PlaceHelp,
		Example: "  holdfast guardian mail anna@example.org\n  holdfast guardian mail --code 7K2M-9QXD-4HTB\n  holdfast guardian mail --remove",
		RunE: func(c *cobra.Command, args []string) (err error) {
			if w.remove && (len(args)+len(codes) > 0 || w.order.Again || w.language != "") {
				return exit.Usagef("--remove cannot be used with an address, --code, --again or --language")
			}
			if len(args) > 0 {
				w.address = typed.Plain(args[0])
				err = mailrpc.CheckAddress(w.address)
			}
			if err == nil {
				w.order.Codes, err = mailrpc.ParseCodes(strings.Join(codes, " "))
			}
			if err != nil {
				return exit.Usagef("%w", err)
			}
			return w.run(c.Context(), a)
		},
	}
	w.place.Add(c)
	f := c.Flags()
	f.StringVar(&w.place.Key, "key", "", guarding.KeyHelp)
	f.StringVar(&w.language, "language", "", "language of the mail: en or zh-Hans (default: the earlier one, or this computer's)")
	f.StringSliceVar(&codes, "code", nil, "a code from an operator's mail; repeat it for several")
	f.BoolVar(&w.order.Again, "again", false, "ask for the codes that you have not entered to be sent again")
	f.BoolVar(&w.remove, "remove", false, "remove your address, and get no more mail")
	return c
}

func (w *mailWish) run(ctx context.Context, a *cli.App) error {
	err := access.EachGuarded(a, w.place, func(name string) error { return w.inVault(ctx, a, name) })
	for _, code := range w.order.Codes {
		if err == nil && !slices.Contains(w.accepted, code) {
			return exit.WithRemedy(fmt.Errorf("no operator has accepted the code %s", code), exit.Failed,
				remedy.Stepf("compare it with the mail; a code is valid for 14 days, and %v asks for new mail", remedy.Command{"guardian", "mail", "--again"}))
		}
	}
	return err
}

// noteMail signs and stores a guardian's address; an empty one removes it. Without a language it keeps her earlier
// one, or takes that of the environment.
func noteMail(key guardian.Key, address, wanted string) (mailrpc.Address, error) {
	store, err := access.Store()
	if err != nil {
		return mailrpc.Address{}, err
	}
	old, _ := store.Mail(key) // a damaged record is replaced
	locale, _, _ := strings.Cut(cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_MESSAGES"), os.Getenv("LANG")), ".")
	tag, err := mailer.Language(cmp.Or(wanted, old.Language, locale))
	if err != nil && wanted != "" {
		return mailrpc.Address{}, exit.BadValue("language", err)
	}
	return store.SetMail(key, address, cmp.Or(tag, language.English), time.Now())
}

// noteMailOf notes the address of a guardian who has accepted an invitation, if she gives one.
func noteMailOf(a *cli.App, keyFile, address string) error {
	if address == "" {
		return nil
	}
	key, err := a.GuardianKey(keyFile)
	if err == nil {
		_, err = noteMail(key, address, "")
	}
	if err == nil {
		a.Say("once the vault names you, run %v: its operators then send their codes to %s", remedy.Command{"guardian", "mail"}, address)
	}
	return err
}

// handOnMail gives her address to the members of a vault that was not in the store when the visit began.
func handOnMail(ctx context.Context, a *cli.App, v *visit.Visit, key guardian.Key) {
	if store, err := access.Store(); err == nil && len(v.MailState().Members) == 0 {
		if _, err := v.Mail(ctx, store, key, visit.MailOrder{}); err != nil {
			a.Warn("the members may lack your mail address: %v", err)
		}
	}
	remindOfCodes(a, v)
}

// note stores what the wish changes, and returns the record; the zero value if it changes nothing.
func (w *mailWish) note(store guardian.Store, key guardian.Key) (mailrpc.Address, error) {
	if w.remove || w.address != "" {
		return noteMail(key, w.address, w.language)
	}
	old, err := store.Mail(key)
	switch {
	case err != nil:
		return old, exit.WithRemedy(err, exit.Failed, remedy.Stepf("give your address again: %v", remedy.Command{"guardian", "mail", "ADDRESS"}))
	case old.To == "" && (len(w.order.Codes) > 0 || w.order.Again || w.language != ""):
		return old, exit.WithRemedy(errors.New("this machine has no mail address of yours"), exit.Usage, remedy.Stepf("give it first: %v", remedy.Command{"guardian", "mail", "ADDRESS"}))
	case w.language != "":
		return noteMail(key, old.To, w.language)
	}
	return mailrpc.Address{}, nil
}

func (w *mailWish) inVault(ctx context.Context, a *cli.App, name string) error {
	f := w.place
	key, err := access.GuardianKey(a, &f)
	if err != nil {
		return err
	}
	store, err := access.Store()
	if err != nil {
		return err
	}
	noted, err := w.note(store, key) // before the visit, which hands the members what is stored
	if err != nil {
		return err
	}
	onlyNoted := noted.Number > 0 && a.VaultRef() == "" && len(f.Bootstrap) == 0
	if _, unknown := access.VaultID(a); unknown != nil && onlyNoted {
		printMail(a, "", "", visit.MailState{Address: noted})
		return nil
	}
	v, err := access.Visit(ctx, a, f)
	if err != nil {
		return err
	}
	defer v.Close()
	_, guards := v.Charter().Guardian(key.Approval.Public())
	if !guards && onlyNoted && !w.remove { // the vault is this machine's own
		printMail(a, "", "", visit.MailState{Address: noted})
		return nil
	}
	if guards && name == "" {
		g, err := access.Guard("", f.Key, v.Place()) // so that her later commands reach new members
		if name = g.Name; err != nil {
			return err
		}
	}
	if noted.Number > 0 {
		_, err = v.SetMail(ctx, store, key, noted.To, noted.Language)
	}
	if err == nil {
		err = w.enterCodes(ctx, a, v, store, key)
	}
	if err != nil {
		return err
	}
	printMail(a, v.Charter().ID().String(), name, v.MailState())
	return nil
}

// orderFor leaves out Again if all of a vault's members have been asked. A member has one code for all vaults,
// and sends it only a few times a day.
func (w *mailWish) orderFor(members []ledger.Member) visit.MailOrder {
	order := visit.MailOrder{Codes: w.order.Codes}
	for _, m := range members {
		if w.order.Again && !slices.Contains(w.asked, m.Node) {
			order.Again, w.asked = true, append(w.asked, m.Node)
		}
	}
	return order
}

// enterCodes sends the codes of the flags. After a new address a terminal also asks for them.
func (w *mailWish) enterCodes(ctx context.Context, a *cli.App, v *visit.Visit, store guardian.Store, key guardian.Key) error {
	s, err := v.Mail(ctx, store, key, w.orderFor(v.Charter().Members))
	w.accepted = append(w.accepted, s.Accepted...)
	asksForCodes := w.address != "" && a.IsInteractive()
	for err == nil && asksForCodes && len(s.Names(mailrpc.StateCode)) > 0 {
		line, err := a.AskLine(ctx, fmt.Sprintf("enter a code that %s has mailed to you, or nothing to do it later:", strings.Join(s.Names(mailrpc.StateCode), " or ")))
		if err != nil || line == "" {
			return err
		}
		codes, mistyped := mailrpc.ParseCodes(line)
		if s, err = v.Mail(ctx, store, key, visit.MailOrder{Codes: codes}); err != nil {
			return err
		}
		if len(s.Accepted) == 0 {
			a.Say("%v", cmp.Or(mistyped, errors.New("no operator has accepted that code")))
		}
	}
	return err
}

// mailMessage is printed by guardian mail for each vault.
type mailMessage struct {
	Vault     string       `json:"vault"`      // empty if this machine guards none yet
	VaultName string       `json:"vault_name"` // on this machine
	Address   string       `json:"address"`    // empty if there is none
	Language  string       `json:"language"`   // of the mails
	Operators int          `json:"operators"`  // that would tell the guardian
	Members   []memberMail `json:"members"`    // what each member says
}

func (mailMessage) MessageType() string { return "guardian_mail" }

type memberMail struct {
	Name   string `json:"name"`   // of its operator
	State  string `json:"state"`  // on, code, limited, failing, none, off or silent
	Writes bool   `json:"writes"` // it would tell the guardian; at the earlier address unless the state is on
}

func printMail(a *cli.App, vault, name string, s visit.MailState) {
	a.ReportFunc(func() cli.Message {
		m := mailMessage{vault, name, s.Address.To, s.Address.Language, s.Writing(), []memberMail{}}
		for _, one := range s.Members {
			m.Members = append(m.Members, memberMail{one.Name, string(one.State), one.Writes})
		}
		return m
	}, func() {
		about, on := prose.Mark(name != "", name+": "), s.Names(mailrpc.StateOn)
		switch {
		case s.Address.Number == 0:
			a.Printf("%sthis machine has no mail address of yours; to give one: %v\n", about, remedy.Command{"guardian", "mail", "ADDRESS"})
		case s.Address.To == "":
			a.Printf("%syour address is removed\n", about)
		case vault == "":
			a.Printf("noted %s; once you guard a vault, its operators mail you their codes\n", s.Address.To)
		case len(on) > 0:
			a.Printf("%s%s would tell you at %s: %s\n", about, prose.Plural(len(on), "operator"), s.Address.To, strings.Join(on, ", "))
		default:
			a.Printf("%sno operator would tell you at %s yet\n", about, s.Address.To)
		}
		if n := s.Writing() - len(on); n > 0 {
			a.Printf("  mail from %s still goes to your earlier address, until you enter the codes\n", prose.Plural(n, "operator"))
		}
		if len(s.Members) > 0 && s.Address.To != "" && len(s.Names(mailrpc.StateOff)) == len(s.Members) {
			a.Printf("  no operator of this vault writes to guardians, so tell the owner; %v\n", guarding.AllowMail())
			a.Printf("  until then, look for yourself every week: %v\n", remedy.Command{"guardian", "requests"})
		}
		for _, line := range []struct {
			state mailrpc.State
			text  string
		}{
			{mailrpc.StateCode, a.Sprintf("a code comes from each of %%s; enter them with: %v", remedy.Command{"guardian", "mail", "--code", "CODE"})},
			{mailrpc.StateLimited, a.Sprintf("a limit keeps %%s from writing now; try again tomorrow: %v", remedy.Command{"guardian", "mail"})},
			{mailrpc.StateFailing, "the mail server of %s has not accepted the mail; check the address, or tell the operator"},
			{mailrpc.StateSilent, "%s could not be asked; your next command tries again"},
		} {
			if names := s.Names(line.state); len(names) > 0 {
				a.Printf("  %s\n", fmt.Sprintf(line.text, strings.Join(names, ", ")))
			}
		}
	})
}

// remindOfCodes names the members that wait for their code, such as a new one, and warns if too few would write.
func remindOfCodes(a *cli.App, v *visit.Visit) {
	if s := v.MailState(); len(s.Names(mailrpc.StateCode)) > 0 {
		a.Say("to be told of requests by %s, enter the code that each has mailed to %s: %v",
			strings.Join(s.Names(mailrpc.StateCode), ", "), s.Address.To, remedy.Command{"guardian", "mail", "--code", "CODE"})
	}
	if v.LacksMailers() {
		a.Warn("fewer than two operators would mail you about a request, and this vault's operators change by themselves; see: %v", remedy.Command{"guardian", "mail"})
	}
}
