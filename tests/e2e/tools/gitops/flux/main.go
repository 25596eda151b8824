// SPDX-License-Identifier: Apache-2.0

// One reconcile of a Flux Kustomization with `prune` and `wait`, through the library that kustomize-controller
// applies, prunes and checks health with.
//
//	flux NAMESPACE INVENTORY <MANIFESTS
//
// The file INVENTORY holds the objects of the previous reconcile, and is rewritten.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/polling"
	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/normalize"
	"github.com/fluxcd/pkg/ssa/utils"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const group = "kustomize.toolkit.fluxcd.io"

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func dropped(previous, current []*unstructured.Unstructured) []*unstructured.Unstructured {
	present := map[string]bool{}
	for _, object := range current {
		present[utils.FmtUnstructured(object)] = true
	}
	var result []*unstructured.Unstructured
	for _, object := range previous {
		if !present[utils.FmtUnstructured(object)] {
			result = append(result, object)
		}
	}
	return result
}

func main() {
	if len(os.Args) != 3 {
		check(fmt.Errorf("usage: flux NAMESPACE INVENTORY <MANIFESTS"))
	}
	namespace, inventory := os.Args[1], os.Args[2]
	ctx := context.Background()
	cluster := must(client.New(must(clientcmd.BuildConfigFromFlags("", os.Getenv("KUBECONFIG"))), client.Options{}))
	manager := ssa.NewResourceManager(cluster, polling.NewStatusPoller(cluster, cluster.RESTMapper(), polling.Options{}),
		ssa.Owner{Field: "kustomize-controller", Group: group})

	objects := must(utils.ReadObjects(os.Stdin))
	for _, object := range objects {
		object.SetNamespace(namespace)
	}
	manager.SetOwnerLabels(objects, "test", namespace)
	check(normalize.UnstructuredList(objects))
	fmt.Println(must(manager.ApplyAllStaged(ctx, objects, ssa.DefaultApplyOptions())))

	previous := must(utils.ReadObjects(strings.NewReader(string(must(os.ReadFile(inventory))))))
	prune := ssa.DefaultDeleteOptions()
	prune.Inclusions = manager.GetOwnerLabels("test", namespace)
	prune.Exclusions = map[string]string{group + "/prune": "disabled"}
	fmt.Println(must(manager.DeleteAll(ctx, dropped(previous, objects), prune)))
	check(os.WriteFile(inventory, []byte(must(utils.ObjectsToYAML(objects))), 0o600))

	check(manager.Wait(objects, ssa.WaitOptions{Interval: time.Second, Timeout: 10 * time.Second, FailFast: true}))
}
