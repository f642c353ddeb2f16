name: Bug report
description: A command, a failover or a share does not behave as the manual says
body:
  - type: markdown
    attributes:
      value: >
        In an outage, follow the runbook first: `agent/docs/operate/runbook.md`.
        Do not describe a vulnerability here; see `.github/SECURITY.md`.
  - type: textarea
    id: problem
    attributes:
      label: What happened
      description: >
        Give the commands that you ran, their output, and what you expected.
        Say whether clients lost data or got errors.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: The output of `sfo version`, and the operating system.
    validations:
      required: true
  - type: textarea
    id: bundle
    attributes:
      label: Support bundle
      description: >
        On each appliance, run `sfo support-bundle --output NAME.zip`, and drop the files here.
        A bundle leaves out keys and passwords, but contains host, user, share and file names and addresses.
        Read it before you publish it. If you cannot attach one, say why.
    validations:
      required: true
