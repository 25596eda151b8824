// SPDX-License-Identifier: Apache-2.0

// The parts of Argo CD that sync an application, without its web server and CLI, which double the build time.
package main

import (
	"os"

	controller "github.com/argoproj/argo-cd/v3/cmd/argocd-application-controller/commands"
	reposerver "github.com/argoproj/argo-cd/v3/cmd/argocd-repo-server/commands"
	"github.com/spf13/cobra"
)

func main() {
	root := &cobra.Command{Use: "argocd", SilenceUsage: true}
	root.AddCommand(controller.NewCommand(), reposerver.NewCommand(), actionCommand())
	if root.Execute() != nil {
		os.Exit(1)
	}
}
