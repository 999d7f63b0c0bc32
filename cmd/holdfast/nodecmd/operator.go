package nodecmd

import (
	"errors"
	"io/fs"

	"github.com/spf13/cobra"

	"holdfast/cmd/holdfast/cli"
	"holdfast/cmd/holdfast/exit"
	"holdfast/internal/remedy"
	"holdfast/internal/typed"
	"holdfast/node/identity"
)

func OperatorCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{
		Use: "operator", Short: "manage an operator's key, node certificates and grants",
		Example: "  holdfast operator init --key operator.key --name example-org",
	}
	c.AddCommand(operatorInit(a), operatorCertify(a), operatorGrant(a))
	return exit.AboutNodes(cli.Group(c))
}

func operatorInit(a *cli.App) *cobra.Command {
	var file, name string
	c := &cobra.Command{
		Use: "init --key FILE --name NAME", Short: "create an operator key",
		Long: "Creates the key that certifies your nodes. It can be kept offline: holdfast node request and\n" +
			"holdfast operator certify then exchange files between the two machines.",
		Example: "  holdfast operator init --key operator.key --name example-org",
		Args:    cli.Exactly(0),
		RunE: func(*cobra.Command, []string) error {
			if file == "" || name == "" {
				return exit.Usagef("--key and --name are needed")
			}
			name = typed.Name(name)
			key, err := identity.GenerateKeyFile(file, identity.OperatorKey, name)
			if errors.Is(err, fs.ErrExist) {
				return exit.WithHint(err, exit.Usage, "name another file; a key is never overwritten")
			}
			if err != nil {
				return err
			}
			a.Report(operatorMessage{Name: name, Operator: key.Public().String(), KeyFile: file}, func() {
				a.Printf("operator %s %s\n", name, key.Public())
				a.Say("wrote %s: keep it secret and keep a copy; next: %v",
					file, remedy.Command{"node", "init", "--operator", file, "--capacity", "SIZE", "--listen", "ADDR", "--bootstrap", "ADDR"})
			})
			return nil
		},
	}
	c.Flags().StringVar(&file, "key", "", "where to write the key")
	c.Flags().StringVar(&name, "name", "", "operator name shown to the owners of vaults")
	return c
}
