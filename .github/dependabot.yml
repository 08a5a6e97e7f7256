version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    groups:
      # These packages share private interfaces. See "Updating libp2p" in packages/libp2p/README.md.
      libp2p:
        patterns: [libp2p, '@libp2p/*', '@chainsafe/libp2p-*', '@multiformats/*', multiformats, race-signal, uint8arraylist]
      others:
        patterns: ['*']
        update-types: [minor, patch]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
