# SPDX-License-Identifier: Apache-2.0
# Installation, images, packages and archives. The scripts are in tools/package.

# These paths are quoted for the shell.
BIN := '$(DESTDIR)$(PREFIX)/bin'
SHARE := '$(DESTDIR)$(PREFIX)/share'
LIBEXEC := '$(DESTDIR)$(PREFIX)/libexec/neoset'
SCRIPTS := neoset-history neoset-sandbox
# Debian's zsh reads site-functions only below /usr/local.
ZSH_COMPLETIONS := zsh/$(if $(filter /usr,$(PREFIX)),vendor-completions,site-functions)
COMPLETED_PROGRAMS := neosetctl neoset-audit neoset-history
completion_files = bash:bash-completion/completions/$(1) zsh:$(ZSH_COMPLETIONS)/_$(1) fish:fish/vendor_completions.d/$(1).fish
COMPLETIONS := $(foreach program,$(COMPLETED_PROGRAMS),$(addprefix $(program):,$(call completion_files,$(program))))
install_output = install -D -m 0644 /dev/stdin $(SHARE)/$(1)

.PHONY: install uninstall
install: $(PROGRAM_FILES) ## (install) install under PREFIX (default /usr/local); DESTDIR is supported
	@install -D -m 0755 -t $(BIN) $(PROGRAMS:%=$(BUILD)/%) $(SCRIPTS:%=tools/%)
	@install -D -m 0755 -t $(LIBEXEC) $(BUILD)/kubesim
	@for link in kubectl-neoset kubectl_complete-neoset; do ln -sf neosetctl $(BIN)/$$link; done
	@install -D -m 0644 -t $(SHARE)/neoset deploy/*.yaml deploy/*.json
	@rm -rf $(SHARE)/neoset/{chart,kustomize,helm-plugin} $(SHARE)/doc/neoset
	@umask 022; cp -R --remove-destination --no-preserve=mode deploy/{argocd,chart,examples,gitlabcore,kustomize,helm-plugin,presets,recorder,resize} $(SHARE)/neoset
	@tools/package/manual $(SHARE)/doc/neoset
	@for program in $(PROGRAMS); do $(BUILD)/$$program --help-man | $(call install_output,man/man1/$$program.1); done
	@for script in $(SCRIPTS); do tools/package/script-man $$script '$(VERSION)' | $(call install_output,man/man1/$$script.1); done
	@printf '%s\n' $(COMPLETIONS) | while IFS=: read -r program shell file; do \
	    PATH="$(BUILD):tools:$$PATH" $$program completion $$shell | $(call install_output,$$file); done
	@echo "installed below $(DESTDIR)$(PREFIX)"
uninstall: ## (install) remove the installed files
	@for program in $(PROGRAMS) $(SCRIPTS); do rm -f $(BIN)/$$program $(SHARE)/man/man1/$$program.1; done
	@for completion in $(COMPLETIONS); do rm -f $(SHARE)/$${completion##*:}; done
	@rm -rf $(BIN)/{kubectl-neoset,kubectl_complete-neoset} $(LIBEXEC) $(SHARE)/{neoset,doc/neoset}

OUT := build
.PHONY: image image-now image-slim image-slim-now deb portable dist packages publish
image: ## (install) write the controller's image to build/neoset-image.tar (CHARTS=DIR: bundle GitLab charts)
	$(call with_deps,image,image-now)
image-now: $(PROGRAMS:%=$(BUILD)/%)
	@tools/package/image '$(OUT)/neoset-image.tar' '$(VERSION)' $^
image-slim: ## (install) write an image without Helm, which only GitLabCore needs, to build/neoset-image-slim.tar
	$(call with_deps,image,image-slim-now)
image-slim-now: $(PROGRAMS:%=$(BUILD)/%)
	@tools/package/image --slim '$(OUT)/neoset-image-slim.tar' '$(VERSION)' $^
deb: ## (install) write a Debian package to build/
	@rm -rf $(BUILD)/deb
	$(call with_deps,deb,install DESTDIR=$(BUILD)/deb PREFIX=/usr)
	@tools/package/deb $(BUILD)/deb '$(VERSION)' '$(OUT)'
portable: ## (install) write the programs with their libraries, for any Linux, to build/neoset-VERSION-linux-ARCH.tar.gz
	@rm -rf $(BUILD)/portable
	$(call with_deps,programs,install DESTDIR=$(BUILD)/portable PREFIX=)
	@tools/package/portable $(BUILD)/portable '$(VERSION)' '$(OUT)'
dist: ## (install) write a source archive of the last commit to build/
	@tools/package/dist '$(OUT)'
packages: ## (install) write the Debian package and both archives to build/, with their checksums in SHA256SUMS
	@$(MAKE) --no-print-directory deb portable dist
	@cd '$(OUT)' && sha256sum neoset_$(VERSION)*.deb neoset-$(VERSION)*.tar.gz > SHA256SUMS
publish: ## (install) push the images of `make image image-slim`, and the chart, to REGISTRY=HOST/PATH
	@tools/deps publish
	@tools/package/publish '$(OUT)' '$(VERSION)'

# No other target depends on this one, so that a build never contacts the keyserver.
KEYSERVER := https://keys.openpgp.org
GITLAB_KEY_FINGERPRINT := 5E46F79EF5836E986A663B4AE30F9C687683D663
GITLAB_KEY_FILE := deploy/chart/gitlab-key.asc
.PHONY: gitlab-key
gitlab-key: ## (install) fetch the key that signs GitLab's charts, as the default keyring of deploy/chart (KEYSERVER=URL)
	@tools/deps charts
	@tools/fetch-key '$(KEYSERVER)' '$(GITLAB_KEY_FINGERPRINT)' '$(GITLAB_KEY_FILE)'
