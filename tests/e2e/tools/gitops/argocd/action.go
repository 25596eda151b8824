// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/argoproj/argo-cd/v3/pkg/apiclient/application"
	"github.com/argoproj/argo-cd/v3/util/lua"
	"github.com/argoproj/argo-cd/v3/util/settings"
	jsonpatch "github.com/evanphx/json-patch"
	"github.com/sirupsen/logrus"
	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
)

// actionCommand stands in for the web server's action menu, with Argo CD's own settings parser and Lua runtime.
func actionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "action [NAME [PARAMETER=VALUE...]] <OBJECT",
		Short: "Print the merge patch of an action in argocd-cm, or without NAME the object's actions",
		RunE: func(command *cobra.Command, args []string) error {
			vm, err := clusterVM(command)
			if err != nil {
				return err
			}
			live, err := io.ReadAll(os.Stdin)
			if err != nil {
				return err
			}
			object := &unstructured.Unstructured{}
			if err := object.UnmarshalJSON(live); err != nil {
				return err
			}
			if len(args) == 0 {
				return listActions(vm, object)
			}
			return printPatch(vm, object, live, args[0], args[1:])
		},
	}
}

func clusterVM(command *cobra.Command) (lua.VM, error) {
	logrus.SetLevel(logrus.WarnLevel)
	config, err := clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))
	if err != nil {
		return lua.VM{}, err
	}
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return lua.VM{}, err
	}
	overrides, err := settings.NewSettingsManager(command.Context(), client, "argocd").GetResourceOverrides()
	return lua.VM{ResourceOverrides: overrides}, err
}

func listActions(vm lua.VM, object *unstructured.Unstructured) error {
	scripts, err := vm.GetResourceActionDiscovery(object)
	if err != nil {
		return err
	}
	actions, err := vm.ExecuteResourceActionDiscovery(object, scripts)
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(actions)
}

func printPatch(vm lua.VM, object *unstructured.Unstructured, live []byte, name string, pairs []string) error {
	var parameters []*application.ResourceActionParameters
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		parameters = append(parameters, &application.ResourceActionParameters{Name: &key, Value: &value})
	}
	action, err := vm.GetResourceAction(object, name)
	if err != nil {
		return err
	}
	results, err := vm.ExecuteResourceAction(object, action.ActionLua, parameters)
	if err != nil {
		return err
	}
	changed, err := results[0].UnstructuredObj.MarshalJSON()
	if err != nil {
		return err
	}
	patch, err := jsonpatch.CreateMergePatch(live, changed)
	if err != nil {
		return err
	}
	_, err = fmt.Println(string(patch))
	return err
}
