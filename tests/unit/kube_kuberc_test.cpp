#include "kube/login/credentials.h"
#include "kube/login/kuberc.h"
#include "tests/unit/kube_config_world.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <random>
#include <string>
#include <vector>

using namespace redisctl;

namespace {

std::string kuberc_with(const std::string& fields, const std::string& version = "v1") {
    return fmt::format("apiVersion: kubectl.config.k8s.io/{}\nkind: Preference\n{}\n", version, fields);
}

std::string kuberc_allowing(const std::string& entry, const std::string& version = "v1") {
    return kuberc_with("credentialPluginPolicy: Allowlist\ncredentialPluginAllowlist:\n- " + entry, version);
}

std::string kuberc_denying() {
    return kuberc_with("credentialPluginPolicy: DenyAll");
}

// A home with the plugin bin/login, which leaves the file "ran".
struct PluginHome : test::World {
    PluginHome() {
        env = {{"HOME", dir.path()}, {"PATH", dir.path("empty") + ":" + dir.path("bin")}};
        dir.script("bin/login", fmt::format("touch {}\necho '{}'\n", dir.path("ran"), answer));
    }

    Result<kube::ClusterConfig> load_user(const std::string& command, const std::string& more = "") {
        return load_fields(
            test::kServer,
            fmt::format("exec: {{apiVersion: client.authentication.k8s.io/v1beta1, command: {}}}\n{}", command, more));
    }
    bool allows(const std::string& command) { return !load_user(command).value().user.exec->refusal; }
    void set_kuberc(const std::string& text) const { dir.write(".kube/kuberc", text); }

    static constexpr const char* answer =
        R"({"kind":"ExecCredential","apiVersion":"client.authentication.k8s.io/v1beta1","status":{"token":"t"}})";
};

}  // namespace

TEST_CASE("kuberc: a forbidden plugin is never started") {
    PluginHome home;
    home.set_kuberc(kuberc_denying());
    kube::Credentials denied(home.load_user("bin/login").value());
    const auto identity = denied.current();
    REQUIRE_FALSE(identity);
    CHECK(identity.error().code == ErrorCode::unauthenticated);
    CHECK(identity.error().reason == "PLUGIN_NOT_ALLOWED");

    kube::Credentials with_token(home.load_user("bin/login", "token: own").value());
    CHECK(with_token.current().value().authorization.reveal() == "Bearer own");
    CHECK_FALSE(std::filesystem::exists(home.dir.path("ran")));

    home.set_kuberc(kuberc_allowing("command: login"));
    kube::Credentials allowed(home.load_user("bin/login").value());
    CHECK(allowed.current().value().authorization.reveal() == "Bearer t");
    CHECK(std::filesystem::exists(home.dir.path("ran")));
}

TEST_CASE("kuberc: KUBERC names another file, or none") {
    PluginHome home;
    CHECK(home.allows("login"));
    home.env["KUBERC"] = home.dir.path("missing");
    CHECK_FALSE(home.allows("login"));
    home.env["KUBERC"] = home.dir.write("strict", kuberc_denying());
    CHECK_FALSE(home.allows("login"));

    home.set_kuberc(kuberc_denying());
    home.env["KUBERC"] = home.dir.write("lenient", kuberc_with("credentialPluginPolicy: AllowAll"));
    CHECK(home.allows("login"));
    home.env["KUBERC"] = "off";
    CHECK(home.allows("login"));
    home.env["KUBERC"] = "";
    CHECK_FALSE(home.allows("login"));
}

TEST_CASE("kuberc: a file that cannot be read allows no plugin") {
    PluginHome home;
    std::filesystem::create_directories(home.dir.path(".kube/kuberc"));
    CHECK_FALSE(home.allows("login"));
}

TEST_CASE("kuberc: a mistyped policy allows no plugin") {
    for (const char* line : {"credentialPluginPolicy:DenyAll", "credentialPluginPolcy: DenyAll"})
        CHECK_FALSE(kube::parse_kuberc(kuberc_with(line)));
}

TEST_CASE("kuberc: an entry and a command match if PATH leads both to the same path") {
    PluginHome home;
    const std::string path = home.dir.path("bin/login"), namesake = home.dir.script("other/login", "");
    const std::string link = home.dir.path("bin/link");
    std::filesystem::create_symlink(path, link);
    home.dir.write("empty/login", "not executable");
    for (const std::string& entry : {std::string("login"), path}) {
        CAPTURE(entry);
        home.set_kuberc(kuberc_allowing("command: " + entry));
        CHECK(home.allows("login"));
        CHECK(home.allows(path));
        CHECK(home.allows("./other/../bin/login"));
        CHECK_FALSE(home.allows(namesake));
        CHECK_FALSE(home.allows(link));
        CHECK_FALSE(home.allows("missing"));
    }
    home.env["PATH"] = home.dir.path("other") + ":" + home.dir.path("bin");
    CHECK_FALSE(home.allows("login"));
}

TEST_CASE("kuberc: the first Preference of a known version counts") {
    const std::vector<std::string> login{"login"};
    CHECK(kube::parse_kuberc(kuberc_allowing("name: login", "v1beta1")).value() == login);
    const std::string skipped = "--- # first\n[\n---\n" + kuberc_with("credentialPluginPolicy: AllowAll", "v9");
    const std::string several = skipped + "---\r\n" + kuberc_allowing("command: login") + "---\n" + kuberc_denying();
    CHECK(kube::parse_kuberc(several).value() == login);

    for (const std::string& text :
         {std::string(), std::string("[\n# credentialPluginPolicy: DenyAll"), kuberc_with("aliases: []"),
          kuberc_with("aliases: []", "v9"), kuberc_with("credentialPluginPolicy: DenyAll", "v1alpha1")}) {
        CAPTURE(text);
        CHECK(kube::parse_kuberc(text).value() == std::nullopt);
    }
}

TEST_CASE("kuberc: an invalid policy is an error") {
    for (const std::string& text :
         {kuberc_with("credentialPluginPolicy: denyall"), kuberc_with("credentialPluginPolicy: [DenyAll]"),
          kuberc_with("credentialPluginPolicy: Allowlist"), kuberc_with("credentialPluginAllowlist: []"),
          kuberc_with("credentialPluginPolicy: Allowlist\ncredentialPluginAllowlist: []"),
          kuberc_denying() + "credentialPluginAllowlist: [{command: a}]", kuberc_denying() + "aliases: [",
          kuberc_with("credentialPluginPolicy: DenyAll", "v9"), kuberc_allowing("login"),
          kuberc_allowing("name: login"), kuberc_allowing("{name: a, command: b}", "v1beta1"),
          kuberc_allowing("command: ./login"), kuberc_allowing("command: /bin//login")}) {
        CAPTURE(text);
        CHECK_FALSE(kube::parse_kuberc(text));
    }
}

TEST_CASE("kuberc: damage outside the policy's own lines never allows another plugin") {
    std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): the test must be repeatable
    constexpr std::array insertions{"\n", "\n---\n", " ", ":", "[", "{", "\"", "#", "&a ", "*a", "\t", "\xff", "- "};
    const std::string policy = "credentialPluginPolicy: Allowlist\ncredentialPluginAllowlist: [{command: login}]\n";
    const std::vector<std::string> login{"login"};
    int parsed = 0, refused = 0;
    for (int round = 0; round < 2'000; round++) {
        std::string rest = kuberc_with("aliases:\n- name: getn\n  command: get\n  prependArgs: [namespace]");
        for (int i = 0; i <= round % 3; i++)
            rest.replace(random() % rest.size(), random() % 2, insertions.at(random() % insertions.size()));
        CAPTURE(rest);
        const Result<kube::AllowedPlugins> allowed = kube::parse_kuberc(policy + rest);
        (allowed ? parsed : refused)++;
        if (allowed) CHECK(*allowed == login);
    }
    CHECK(parsed > 100);
    CHECK(refused > 100);
}
