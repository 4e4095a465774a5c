#include "kube/managed_by.h"

#include <doctest/doctest.h>

using namespace redisctl::kube;

TEST_CASE("who puts an object back is known by the marks on it") {
    Meta meta;
    CHECK(managed_by(meta).empty());
    meta.labels["app.kubernetes.io/managed-by"] = "Helm";
    CHECK(managed_by(meta).empty());
    meta.labels["helm.toolkit.fluxcd.io/name"] = "redis";
    meta.labels["helm.toolkit.fluxcd.io/namespace"] = "shop";
    CHECK(managed_by(meta) == "Flux HelmRelease shop/redis");
    meta.annotations["argocd.argoproj.io/tracking-id"] = "shop:/Service:shop/redis";
    CHECK(managed_by(meta) == "Argo CD application shop");
    CHECK(put_back_note("Service redis", managed_by(meta), "its selector") ==
          "Service redis is managed by Argo CD application shop, which will soon revert its selector; either disable "
          "its automatic sync first, or make the same change in the source manifest");
}
