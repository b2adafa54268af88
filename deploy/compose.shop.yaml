# Turns compose.yaml into your own shop, with the settings in deploy/.env. docs/operate/compose.md has the commands.
services:
  # Checks the settings, and writes each service's variables into its secrets. Its instances in all regions read them there.
  secrets:
    command: [deploy, secrets, /secrets, --settings, /shop/.env]
    volumes: ["./.env:/shop/.env:ro"]
  # Only the demo has these.
  mailbox: {profiles: [demo]}
  seed: {profiles: [demo]}
