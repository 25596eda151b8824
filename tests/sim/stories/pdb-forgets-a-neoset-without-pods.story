# Kubernetes leaves a NeoSet without pods out of a shared PodDisruptionBudget's count, so maxUnavailable would allow one more.

Given two NeoSets that share a PodDisruptionBudget, of which one can create no pod
neoset a replicas=1 podDisruptionBudget=db template.spec.containers.0.imagePulPolicy=Always
neoset b replicas=1 podDisruptionBudget=db
pdb db 1 a b
patch pdb db '{"spec":{"minAvailable":null,"maxUnavailable":1}}'
wait_until settled b
When the other one gets a new image
set_image b app:v2
Then it waits, and advises minAvailable
wait_until message_says b 'fewer than the 2 replicas.*integer minAvailable'
stays 3 images_are b app:v1
When the first has its pod
edit a -template.spec.containers.0.imagePulPolicy
# In the crash matrix, the rejected create is in doubt over two restarts, so its horizon is 40 s.
wait_until 120 completed b
