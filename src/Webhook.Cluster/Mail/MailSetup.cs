namespace Webhook.Cluster.Mail;

internal static class MailSetup
{
    /// <summary>Adds email notifications for customers. <see cref="MailSweep"/> is started with the other sweeps.</summary>
    public static IServiceCollection AddWebhookMail(
        this IServiceCollection services, MailOptions options, string publicUrl, bool isDeliveryEnabled,
        Func<IServiceProvider, MailBrand> brand) => services
        .AddSingleton(options)
        .AddSingleton<CustomerOutageTable>()
        .AddSingleton<ContactTable>()
        .AddSingleton<ContactVerification>()
        .AddSingleton<Func<MailServer>>(() => new MailServer(options, publicUrl, isDeliveryEnabled))
        .AddSingleton(s => new MailWriter(options, publicUrl, brand(s)))
        .AddSingleton<MailSweep>()
        .AddSingleton<TestMail>();
}
