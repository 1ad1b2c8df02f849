using System.Runtime.CompilerServices;
using Webhook.Messages;

namespace Webhook.Tests.Messages;

public sealed class LessonEventSenderOptionsTests
{
    [Theory]
    [InlineData(typeof(LessonEventSenderOptions))]
    [InlineData(typeof(SenderTlsOptions))]
    public void Every_option_is_settable_by_the_configuration_binding_generator(Type options)
    {
        Assert.NotNull(Activator.CreateInstance(options));
        Assert.Null(options.GetCustomAttributes(typeof(RequiredMemberAttribute), false).SingleOrDefault());
        Assert.All(options.GetProperties(), option =>
            Assert.DoesNotContain(typeof(IsExternalInit), option.SetMethod!.ReturnParameter.GetRequiredCustomModifiers()));
    }
}
