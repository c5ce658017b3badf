resources:
  - budget.yaml
@HOSTS@
