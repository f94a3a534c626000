// Preferences of the temporary Firefox profile. They keep all traffic on loopback.

// WebRTC: allow loopback candidates, and do not hide them behind mDNS names, which would be announced by multicast.
// FirefoxBrowser adds media.peerconnection.ice.force_interface with the name of the loopback interface.
user_pref("media.peerconnection.ice.loopback", true);
user_pref("media.peerconnection.ice.obfuscate_host_addresses", false);
// Without a camera or microphone permission, Firefox gathers only the address of the default route, and fails if there is no such route.
user_pref("permissions.default.microphone", 1);
// Ignore the public STUN server that PeerPigeon 1.1.3 configures.
user_pref("media.peerconnection.use_document_iceservers", false);

// Resolve no names, use no proxy, and stay online when loopback is the only interface.
user_pref("network.dns.disabled", true);
user_pref("network.trr.mode", 5);
user_pref("network.proxy.type", 0);
user_pref("network.manage-offline-status", false);

// Connectivity checks and speculative connections.
user_pref("network.captive-portal-service.enabled", false);
user_pref("network.connectivity-service.enabled", false);
user_pref("network.dns.disablePrefetch", true);
user_pref("network.http.speculative-parallel-limit", 0);
user_pref("network.prefetch-next", false);

// Telemetry and experiments.
user_pref("app.normandy.enabled", false);
user_pref("app.shield.optoutstudies.enabled", false);
user_pref("datareporting.healthreport.uploadEnabled", false);
user_pref("datareporting.policy.dataSubmissionEnabled", false);
user_pref("datareporting.usage.uploadEnabled", false);
user_pref("toolkit.telemetry.unified", false);

// Updates of the browser, add-ons, plug-ins, block lists and remote settings.
user_pref("app.update.disabledForTesting", true);
user_pref("browser.safebrowsing.blockedURIs.enabled", false);
user_pref("browser.safebrowsing.downloads.enabled", false);
user_pref("browser.safebrowsing.malware.enabled", false);
user_pref("browser.safebrowsing.phishing.enabled", false);
user_pref("browser.safebrowsing.update.enabled", false);
user_pref("browser.search.update", false);
user_pref("extensions.getAddons.cache.enabled", false);
user_pref("extensions.systemAddon.update.enabled", false);
user_pref("extensions.update.enabled", false);
user_pref("media.gmp-manager.updateEnabled", false);
user_pref("services.settings.server", "data:,#remote-settings-dummy/v1");

// Start pages, push messages and region lookup.
user_pref("browser.aboutwelcome.enabled", false);
user_pref("browser.newtabpage.enabled", false);
user_pref("browser.newtab.preload", false);
user_pref("browser.region.network.url", "");
user_pref("browser.startup.homepage_override.mstone", "ignore");
user_pref("browser.startup.page", 0);
user_pref("browser.topsites.contile.enabled", false);
user_pref("dom.push.connection.enabled", false);
