package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/audit"
	"faultlab/cmd/internal/usage"
)

func (a *app) auditCommand() *cobra.Command {
	var job audit.Job
	c := &cobra.Command{
		Use:   "audit [ADDRESS] [SHARD]",
		Short: "Export and verify the log of a settlement ledger",
		Long: `audit verifies a receipt and an export by the proofs and signatures in their files. A receipt also
verifies if jq or JavaScript has rounded its times. Signing keys are not secret, so only the ledger
can expose files that were forged and signed again.

With the ADDRESS of a ledger node and a SHARD, audit then verifies the files under that node's signed
Merkle root. Its steps are optional, and run in the order export, compact, receipt.

An export has one JSON file for each full segment of 256 entries. audit fetches the missing files and
confirms the export, so that a shard of an audited region may compact those entries.

Exit status: 0 verified; 1 a file is damaged, or a proof is missing or does not verify; 2 the export
has a gap; 254 bad arguments, or a request failed.`,
		Example: `  lab audit 127.0.0.1:7001 US1 --export archive
  lab audit 127.0.0.1:7001 US1 --receipt receipt.json
  lab audit --export archive --receipt receipt.json`,
		RunE: func(c *cobra.Command, args []string) error {
			switch {
			case job.Export == "" && job.Receipt == "":
				return usage.Errorf("lab audit needs --export or --receipt")
			case len(args) == 2 && !slices.Contains(args, ""):
				job.Address, job.Shard = args[0], args[1]
			case job.Compact:
				return usage.Errorf("--compact needs an address and a shard")
			case len(args) == 1 && !strings.ContainsAny(args[0], ":."):
				job.Shard = args[0]
			case len(args) > 0:
				return usage.Errorf("lab audit needs an address and a shard, or no address to check only files")
			}
			switch err := job.Run(c.Context(), a.out); {
			case err == nil:
				return nil
			case errors.Is(err, audit.ErrInvalid):
				return &statusError{Failed, err}
			case errors.Is(err, audit.ErrIncomplete), c.Context().Err() != nil:
				return &statusError{Unknown, err}
			default:
				return usage.Errorf("%w", err)
			}
		},
	}
	c.Flags().StringVar(&job.Export, "export", "", "verify the entries in this `folder`, and store new ones")
	c.Flags().BoolVar(&job.Compact, "compact", false, "compact the shard without waiting for its retention period")
	c.Flags().StringVar(&job.Receipt, "receipt", "", "verify the reply of get_receipt in this `file`")
	return c
}
